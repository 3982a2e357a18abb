/** Runs one session of user and role commands with etcdctl, against both Keelson and etcd, and with keelsonctl. */

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { EtcdProcess, etcdMissing } from '../../support/etcd-process.ts'
import { type CommandResult, etcdctl, etcdctlMissing } from '../../support/etcdctl.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { minimalEnv } from '../../support/minimal-env.ts'
import { writeStdin } from '../../support/run-command.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import type { Step } from '../api/etcdctl-steps.ts'
import { denials, setUp, tearDown } from './auth-steps.ts'

type Tool = (endpoint: string, args: readonly string[], stdin?: string) => Promise<CommandResult>

const keelsonctlProgram = fileURLToPath(new URL('../../../dist/cli/keelsonctl.js', import.meta.url))

async function keelsonctl(endpoint: string, args: readonly string[], stdin = ''): Promise<CommandResult> {
  const child = spawn(process.execPath, [keelsonctlProgram, '--endpoints', endpoint, ...args], {
    env: minimalEnv,
  })
  writeStdin(child.stdin, stdin)
  let stdout = ''
  let stderr = ''
  child.stdout.on('data', (text) => {
    stdout += String(text)
  })
  child.stderr.on('data', (text) => {
    stderr += String(text)
  })
  const status = await new Promise<number>((resolve) => child.on('close', (code) => resolve(code ?? -1)))
  return { status, stdout, stderr }
}

async function run(tool: Tool, endpoint: string, steps: readonly Step[]): Promise<void> {
  for (const { args, stdin, status = 0, stdout, stderr } of steps) {
    const ran = await tool(endpoint, args, stdin)
    const about = `${args.join(' ')}\n${ran.stdout}${ran.stderr}`
    assert.equal(ran.status, status, about)
    if (stdout !== undefined) assert.equal(ran.stdout, stdout, about)
    if (stderr !== undefined) assert.match(ran.stderr, stderr, about)
  }
}

const all = [...setUp, ...denials, ...tearDown]
const cheap = ['--bcrypt-cost=4']

test('etcdctl: users, roles, denials', { skip: fullFormOnly }, async (t) => {
  const missing = etcdctlMissing()
  if (missing !== undefined) return t.skip(missing)
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path, args: cheap })
  await run(etcdctl, server.endpoint, all)
})

test('etcdctl: a real etcd gives the same output', { skip: fullFormOnly }, async (t) => {
  const missing = etcdctlMissing() ?? etcdMissing()
  if (missing !== undefined) return t.skip(missing)
  await using data = await temporaryDirectory()
  await using etcd = await EtcdProcess.start(data.path, cheap)
  await run(etcdctl, etcd.endpoint, all)
})

test('keelsonctl: the same commands give the same output', { skip: fullFormOnly }, async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path, args: cheap })
  // Each step starts a process, so skip rejections that only test the server. Keep the failed logins.
  const succeeds = ({ status }: Step): boolean => status === undefined
  await run(keelsonctl, server.endpoint, [
    ...setUp.filter(succeeds),
    ...denials.filter(({ status }) => status === 2),
    ...tearDown.filter(succeeds),
  ])
})
