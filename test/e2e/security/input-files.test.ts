/** Credentials and declarations as people pass them, against one member whose secrets come from pipes. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { replaceFile, TestCa, writePair } from '../../support/certificates.ts'
import { freePorts } from '../../support/free-port.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { minimalEnv } from '../../support/minimal-env.ts'
import { commandOutput, runCommand } from '../../support/run-command.ts'
import { keelsonctlProgram } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

test('input files', { skip: fullFormOnly }, async (t) => {
  const cwd = testDirectory(t)
  const ca = new TestCa('ca')
  const server = await writePair(cwd, 'server', ca.issue({ hosts: ['127.0.0.1'] }))
  const pair = ca.issue({ cn: 'operator' })
  const client = await writePair(cwd, 'client', pair)
  const crl = await replaceFile(join(cwd, 'crl'), ca.revoke([]))
  writeFileSync(join(cwd, 'ca'), `\ufeff${ca.cert}`, 'utf16le')
  await commandOutput('mkfifo', ['key', 'root'], { cwd })
  const writer = commandOutput('sh', ['-c', `cat ${server.key} >key && echo sesame >root`], { cwd })
  const [port = 0, closedPort = 0] = await freePorts(2)
  const url = `https://127.0.0.1:${port}`
  await using _ = await KeelsonProcess.start({
    dataDir: join(cwd, 'data'),
    port,
    args: [
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      `--cert-file=${server.cert}`,
      `--key-file=${cwd}/key`,
      `--trusted-ca-file=${cwd}/ca`,
      `--client-crl-file=${crl}`,
      `--initial-root-password-file=${cwd}/root`,
      '--bcrypt-cost=4',
    ],
  })
  await writer
  const bare = `${process.execPath} ${keelsonctlProgram}`
  const ctl = `${bare} --endpoints=${url} --cacert=ca --cert=${client.cert} --key=${client.key} --dial-timeout=60s --command-timeout=60s`
  const root = `${ctl} --user=root:sesame`
  /** Returns the exit code, stderr and stdout. */
  const run = async (script: string, stdin = ''): Promise<string> => {
    const { status, stdout, stderr } = await runCommand('bash', ['--norc', '-c', script], {
      cwd,
      env: minimalEnv,
      stdin,
    })
    return `${status} ${stderr}${stdout}`
  }
  const declare = (users: object): string => JSON.stringify({ auth: { users } })

  await t.test('a password can come from a pipe, or from stdin unless the command reads it', async () => {
    const login = `${ctl} --user=root --password-file`
    assert.equal(await run(`${login} <(echo sesame) put a b`), '0 OK\n')
    assert.equal(await run(`${login} /dev/stdin put a b`, 'sesame\r\n'), '0 OK\n')
    assert.match(await run(`${login} /dev/stdin put a`, 'sesame'), /^128 .*cannot both read stdin/)
    assert.match(await run(`${login} <(echo 'sesame ') get a`), /^2 Warning: .*ends with white space/)
  })

  await t.test('a kubeconfig can be a pipe, and a snapshot cannot', async () => {
    assert.match(await run(`${bare} --kubeconfig <(echo 'current-context: piped') get a`), /no context piped/)
    assert.match(await run(`${bare} snapshot status <(echo)`), /must be a regular file/)
  })

  await t.test('a password that nobody can type is not set', async () => {
    const apply = (password: string) => {
      writeFileSync(join(cwd, 'shop'), password)
      return run(`${root} access apply /dev/stdin`, declare({ shop: { passwordFile: 'shop' } }))
    }
    assert.match(await apply('sesame\nlogin: shop\n'), /^3 .*user shop: the password has several lines/)
    assert.match(await apply('p\0w\0'), /^3 .*UTF-16/)
    assert.equal(await apply('sesame\n'), '0 add user shop\n')
  })

  await t.test('a null user is removed, and a name cannot forge a line', async () => {
    const users = declare({ shop: null, 'x\ny\x1b': { certificate: true } })
    assert.match(await run(`${root} access apply --prune -`, users), /\nadd user "x\\x0ay\\x1b"\nremove user shop\n$/)
    assert.equal(await run(`${root} user list`), '0 root\nx\\x0ay\\x1b\n')
  })

  await t.test('an outage and an endless input do not look like a difference', async () => {
    const diff = `${bare} --endpoints=127.0.0.1:${closedPort} --dial-timeout=100ms --command-timeout=100ms access diff -`
    assert.match(await run(diff, '{}'), /^2 Error/)
    assert.match(await run(`${diff} </dev/zero`), /^3 .*larger than the limit of 4 MiB/)
  })

  await t.test('doctor reports an unusable revocation list until it is replaced', async () => {
    await replaceFile(crl, ca.revoke([pair.serial]).subarray(0, -1))
    assert.match(await run(`${root} doctor`), /^2 .*CRITICAL +tls-files/s)
    await replaceFile(crl, ca.revoke(['10']))
    const report = await run(`${root} doctor`)
    assert.deepEqual([report.includes('certificates'), report.includes('tls-files')], [true, false], report)
  })

  await t.test('a password that nobody can type is only a warning if it is not being set', async () => {
    assert.match(await run(`${root} auth disable`), /^0 /)
    const apply = `ROOT=$'sesame\\nnotes' ${ctl} access apply -`
    assert.match(await run(apply, declare({ root: { passwordEnv: 'ROOT' } })), /^0 Warning: .*has several lines/)
  })
})
