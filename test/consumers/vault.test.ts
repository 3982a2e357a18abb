/**
 * Vault in two roles. Its PKI issues every certificate from an intermediate CA, which is the only CA that anyone trusts. Two more
 * servers then use the cluster, over mutual TLS, for storage and for their HA lock.
 */

import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { TestCluster } from '../support/cluster.ts'
import { killLeader } from '../support/consumer-process.ts'
import { installations } from '../support/external-programs.ts'
import { freePorts } from '../support/free-port.ts'
import { temporaryDirectory } from '../support/temporary-directory.ts'
import { VaultServer } from './vault.ts'

interface CertificateFiles {
  readonly cert: string
  readonly key: string
  readonly ca: string
}

/** Creates a root CA, and an intermediate CA at `pki/` with the role `etcd`. */
async function createPki(vault: VaultServer): Promise<void> {
  await vault.unseal(await vault.initialize())
  await vault.hasRole('active')
  for (const mount of ['root', 'pki']) await vault.request(`sys/mounts/${mount}`, { type: 'pki' })
  await vault.request('root/root/generate/internal', { common_name: 'Root CA', ttl: '72h' })
  const { csr } = await vault.data<'csr'>('pki/intermediate/generate/internal', { common_name: 'Issuing CA' })
  const { certificate } = await vault.data<'certificate'>('root/root/sign-intermediate', { csr, ttl: '48h' })
  await vault.request('pki/intermediate/set-signed', { certificate })
  await vault.request('pki/roles/etcd', { allow_any_name: true, ttl: '24h' })
}

async function issue(vault: VaultServer, directory: string, name: string): Promise<CertificateFiles> {
  const request = { common_name: name, ip_sans: '127.0.0.1' }
  const issued = await vault.data<'certificate' | 'private_key' | 'issuing_ca'>('pki/issue/etcd', request)
  const save = async (field: keyof typeof issued) => {
    const path = join(directory, `${name}-${field}.pem`)
    await writeFile(path, issued[field])
    return path
  }
  return { cert: await save('certificate'), key: await save('private_key'), ca: await save('issuing_ca') }
}

/** Starts the members with mutual TLS for clients and peers, and returns their client URLs. */
async function startWithTls(cluster: TestCluster, pki: VaultServer, directory: string): Promise<string[]> {
  const https = (text: string) => text.replaceAll('http://', 'https://')
  const urls = (await freePorts(cluster.members.length)).map((port) => `https://127.0.0.1:${port}`)
  for (const [at, member] of cluster.members.entries()) {
    const { cert, key, ca } = await issue(pki, directory, member.name)
    const tlsFlags = [`cert-file=${cert}`, `key-file=${key}`, `trusted-ca-file=${ca}`, 'client-cert-auth']
    member.args = [
      ...member.args.map(https),
      ...tlsFlags.flatMap((flag) => [`--${flag}`, `--peer-${flag}`]),
      `--listen-peer-urls=${https(member.listenPeerUrl)}`,
      `--initial-advertise-peer-urls=${https(member.peerUrl)}`,
      // Only the test uses the plain port, to find the leader.
      `--listen-client-urls=${urls[at]},http://${member.endpoint}`,
      `--advertise-client-urls=${urls[at]}`,
    ]
  }
  await cluster.startAll()
  return urls
}

const { testOptions } = installations.vault

test(
  "Vault keeps its secrets and its HA lock when the leader is killed, over its own PKI's TLS",
  testOptions,
  async () => {
    await using directory = await temporaryDirectory()
    await using pki = await VaultServer.spawn(directory.path, { inmem: {} })
    await createPki(pki)
    await using cluster = await TestCluster.create()
    const urls = await startWithTls(cluster, pki, directory.path)
    const { cert, key, ca } = await issue(pki, directory.path, 'vault')
    const etcd = {
      address: urls.join(','),
      ha_enabled: 'true',
      tls_cert_file: cert,
      tls_key_file: key,
      tls_ca_file: ca,
      // Long enough for a loaded machine.
      request_timeout: '60s',
      lock_timeout: '60s',
    }
    await using first = await VaultServer.spawn(directory.path, { etcd })
    await using second = await VaultServer.spawn(directory.path, { etcd })
    const keys = await first.initialize()
    await first.unseal(keys)
    await first.hasRole('active')
    await second.unseal(keys)
    await second.hasRole('standby')
    await first.request('sys/mounts/secret', { type: 'kv' })
    await first.request('secret/before', { password: 'one' })

    await killLeader(cluster)
    // Vault does not retry a write that it had sent to the killed member.
    await first.process.until('Vault stores a secret', () => first.request('secret/after', { password: 'two' }))
    await second.hasRole('standby')
    assert.doesNotMatch(first.process.output, /leadership lost/)

    // The standby has cached nothing, so it reads both secrets from the cluster.
    first.process.signal('SIGTERM')
    await second.hasRole('active')
    assert.deepEqual(await second.data('secret/before'), { password: 'one' })
    assert.deepEqual(await second.data('secret/after'), { password: 'two' })
    assert.deepEqual(await second.data('secret?list=true'), { keys: ['after', 'before'] })
  },
)
