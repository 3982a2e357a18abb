import assert from 'node:assert/strict'
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { temporaryDirectory } from '../../../test/support/temporary-directory.ts'
import type { Files } from '../../platform/io/files.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import { rejectEtcdVolume, type VolumeConfig } from './etcd-volume.ts'

const bitnami = 'data/member/snap/db'

/** Checks a volume that holds these files. The data directory is its subdirectory `keelson`. */
async function check(paths: readonly string[], config: Partial<VolumeConfig> = {}, files = realFiles): Promise<void> {
  await using volume = await temporaryDirectory()
  for (const path of paths) {
    await mkdir(dirname(join(volume.path, path)), { recursive: true })
    await writeFile(join(volume.path, path), '')
  }
  const defaults = { managed: true, advertisePeerUrls: [], restoreFrom: '', follow: undefined }
  await rejectEtcdVolume(files, { ...defaults, dataDir: join(volume.path, 'keelson'), ...config })
}

test("etcd's data is found in and next to the data directory", async () => {
  for (const directory of ['', 'data', 'default.etcd', 'keelson', 'keelson/data', 'etcd/data']) {
    const message = new RegExp(`holds etcd's data in \\S+${directory}, .*restore\\.from`)
    await assert.rejects(check([join(directory, 'member/snap/db')]), message)
  }
})

test('other files, or a member that already has data, do not prevent a start', async () => {
  await check([])
  await check(['notes.txt', 'data/backup.db'])
  await check([bitnami, 'keelson/member/state/CURRENT'])
})

test("a restore or a replica may start next to etcd's data, but not on top of it", async () => {
  await check([bitnami], { restoreFrom: '/backup/etcd.db' })
  await check([bitnami], { follow: ['http://etcd:2379'] })
  await assert.rejects(check(['keelson/member/snap/db'], { restoreFrom: '/backup/etcd.db' }), /etcd's data/)
})

test("without the controller, only a StatefulSet's pod is checked", async () => {
  const at = (url: string) => check([bitnami], { managed: false, advertisePeerUrls: [url] })
  await assert.rejects(at('https://etcd-0.etcd-peers.db.svc:2380'), /etcd's data/)
  await at('https://etcd-0.db.example.com:2380')
})

test("an unreadable directory prevents a start only if it has Bitnami's name", async () => {
  // File modes have no effect when the tests run as root.
  const denied = Object.assign(new Error('permission denied'), { code: 'EACCES' })
  const files: Files = {
    ...realFiles,
    stat: (path) => (/\/(data|lost\+found)\/member/.test(path) ? Promise.reject(denied) : realFiles.stat(path)),
  }
  await check(['lost+found/1', 'postgres/data/1'], {}, files)
  await assert.rejects(check([bitnami], {}, files), /which this user cannot read/)
})
