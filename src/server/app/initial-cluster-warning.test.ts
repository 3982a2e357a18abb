import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseInitialCluster } from '../config/initial-cluster.ts'
import { warnOfOtherMembers } from './initial-cluster-warning.ts'

const stored = [
  { name: 'a', peerUrls: ['http://a:2380'] },
  { name: '', peerUrls: ['http://b:2380'] },
]

for (const { flag, warns, ...overrides } of [
  { flag: 'b=http://B:2380,a=http://a:2380', warns: false },
  { flag: 'a=http://a:2380', warns: true },
  { flag: 'a=http://a:2380,b=http://b:2380,c=http://c:2380', warns: true },
  { flag: 'a=http://a:2380,b=http://c:2380', warns: true },
  { flag: 'x=http://a:2380,b=http://b:2380', warns: true },
  { flag: 'a=http://a:2380', hasInitialClusterFlag: false, warns: false },
  { flag: 'a=http://a:2380', managed: true, warns: false },
]) {
  test(`--initial-cluster=${flag} ${JSON.stringify(overrides)} causes ${warns ? 'a' : 'no'} warning`, () => {
    const warnings: string[] = []
    const config = {
      initialCluster: parseInitialCluster(flag),
      hasInitialClusterFlag: true,
      managed: false,
      dataDir: 'd',
    }
    warnOfOtherMembers({ ...config, ...overrides }, stored, { warn: (msg) => void warnings.push(msg) })
    assert.equal(warnings.length, Number(warns))
  })
}
