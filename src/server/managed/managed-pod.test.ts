import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually } from '../../../test/support/eventually.ts'
import { freePorts } from '../../../test/support/free-port.ts'
import { hostOptions, openHost } from '../../../test/support/host.ts'
import { temporaryDirectory } from '../../../test/support/temporary-directory.ts'
import { LifecycleClient } from '../../consensus/peer/lifecycle-client.ts'
import { PeerClient } from '../../consensus/peer/peer-client.ts'
import { SlotPhase } from '../../generated/keelson/lifecycle.ts'
import { realClock } from '../../platform/io/clock.ts'
import { realEntropy } from '../../platform/io/entropy.ts'
import type { Files } from '../../platform/io/files.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import { silentLogger } from '../../platform/telemetry/log.ts'
import { ManagedPod } from './managed-pod.ts'
import { hasQuorumElsewhere } from './replacement.ts'
import { newVolumeRecord, writeVolumeRecord } from './volume-record.ts'

const readError = Object.assign(new Error('EIO'), { code: 'EIO', syscall: 'read' })

/** Starts the pod of a cluster's only member. Its log is unreadable until `resume`. A replaced log cannot be listed either. */
async function startUnreadablePod({ isReplaced = false } = {}) {
  const directory = await temporaryDirectory()
  const [port] = await freePorts(1)
  const url = `http://127.0.0.1:${port}`
  // A host name without a domain keeps the pod from querying DNS.
  const initialCluster = [{ name: 'a', peerUrls: [`http://localhost:${port}`] }]
  const config = {
    name: 'a',
    dataDir: directory.path,
    initialCluster,
    listenPeerUrls: [url],
    storageEngine: 'memory',
  } as const
  await (await openHost({ config })).stop()

  const record = newVolumeRecord(realEntropy, 'a')
  await writeVolumeRecord(realFiles, directory.path, record)
  const list: Files['list'] = async (path) => {
    const names = await realFiles.list(path)
    if (isReplaced && path.endsWith('/member/wal')) throw readError
    return names
  }
  let isFailing = true
  const readFile: Files['readFile'] = (path) =>
    isFailing && path.includes('/wal/') ? Promise.reject(readError) : realFiles.readFile(path)
  const stop = new AbortController()
  const pod = new ManagedPod({
    slot: 'a',
    controllerUrls: [],
    secret: undefined,
    graceMs: 0,
    leaveTimeoutMs: 0,
    peers: [],
    restoreFrom: '',
    replacedIds: isReplaced ? [record.volumeId] : [],
    host: hostOptions({
      config: { ...config, managed: true },
      files: { ...realFiles, readFile, list },
      signal: stop.signal,
    }),
    signal: stop.signal,
    onRestart: assert.fail,
    onMissedShutdownSignal: assert.fail,
  })
  const opening = pod.openMember()
  const client = new PeerClient({ clock: realClock, tls: undefined })
  const signing = { secret: undefined, wallMs: () => realClock.wallMs() }
  const lifecycle = new LifecycleClient({ client, signing, timeoutMs: 30_000 })
  return {
    url,
    dataDir: directory.path,
    lifecycle,
    status: () => eventually('the pod responds', () => lifecycle.status(url)),
    resume: async () => {
      isFailing = false
      const host = await opening
      await host.start()
      await host.published
    },
    [Symbol.asyncDispose]: async () => {
      stop.abort()
      const [opened] = await Promise.allSettled([opening])
      if (opened.status === 'fulfilled') await opened.value.stop()
      pod.close()
      client.close()
      await directory[Symbol.asyncDispose]()
    },
  }
}

test('a pod with an unreadable log responds to the controller, and then resumes on the same port', async () => {
  await using pod = await startUnreadablePod()
  const { phase, damage } = await pod.status()
  assert.equal(phase, SlotPhase.STARTING)
  assert.match(damage, /EIO/)
  await pod.resume()
  assert.equal((await pod.status()).phase, SlotPhase.RUNNING)
})

test('a replaced volume is set aside although its log cannot be listed', async () => {
  await using pod = await startUnreadablePod({ isReplaced: true })
  assert.equal((await pod.status()).phase, SlotPhase.AWAITING_ADMISSION)
  assert.notDeepEqual(await realFiles.list(`${pod.dataDir}/kept-0.1/wal`), [])
})

test('only a peer that serves a linearizable read proves a quorum', async () => {
  await using a = await startUnreadablePod()
  await using b = await startUnreadablePod()
  const asker = { volume: newVolumeRecord(realEntropy, 'c'), logger: silentLogger }
  const hasQuorum = (...urls: string[]) => hasQuorumElsewhere({ ...asker, findPeers: async () => urls }, a.lifecycle)
  await Promise.all([a.status(), b.status()])
  assert.equal(await hasQuorum(), false)
  assert.equal(await hasQuorum(a.url, b.url), false)
  await b.resume()
  assert.equal(await hasQuorum(a.url, b.url), true)
})
