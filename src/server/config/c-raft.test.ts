import assert from 'node:assert/strict'
import { test } from 'node:test'
import { buildConfig } from './config.ts'
import { readConfigFile } from './config-file.ts'
import { flags, type Values } from './flags.ts'
import { formatTopology } from './topology.ts'

const defaults = Object.fromEntries(Object.entries(flags).map(([name, flag]) => [name, flag.default])) as Values

function configOf(changes: Partial<Values>) {
  const given: Partial<Values> = {
    name: 'a',
    'initial-cluster': 'a=http://a:2380,b=http://b:2380,c=http://c:2380',
    'enable-c-raft': true,
    'c-raft-cluster': 'east',
    'c-raft-initial-topology': 'east=a,b;west=c',
    ...changes,
  }
  return buildConfig({ ...defaults, ...given }, (name) => (name in given ? `--${name}` : undefined)).config
}

const topology = (text: string): Partial<Values> => ({ 'c-raft-initial-topology': text })

test('order, whitespace and a trailing separator do not change the topology', () => {
  assert.equal(formatTopology(configOf(topology(' west = c;\r\neast=b, a;')).cRaft?.topology ?? []), 'east=a,b;west=c')
})

for (const [form, yaml] of Object.entries({
  'a region on each line': '|\r\n  east=a,\r\n    b\r\n  west=c\r\n',
  'a list': '\n  - east=a,b\n  - west=c',
  'a mapping': '\n  east: [a, b]\n  west: c',
  'a list of mappings': '\n  - east: a,b\n  - west: [c]',
})) {
  test(`a config file can give the topology as ${form}`, () => {
    const { values, log } = readConfigFile('f', `c-raft-initial-topology: ${yaml}`)
    assert.deepEqual(log, [])
    assert.equal(formatTopology(configOf(Object.fromEntries(values)).cRaft?.topology ?? []), 'east=a,b;west=c')
  })
}

test('the region defaults to the one in the topology, or to "default" without a topology', () => {
  assert.equal(configOf({ 'c-raft-cluster': '' }).cRaft?.region, 'east')
  assert.equal(configOf({ 'c-raft-cluster': '', ...topology('') }).cRaft?.region, 'default')
})

test('the global timeouts default to multiples of the local ones', () => {
  const { cRaft } = configOf({ 'heartbeat-interval': 50, 'election-timeout': 600 })
  assert.deepEqual([cRaft?.heartbeatIntervalMs, cRaft?.electionTimeoutMs], [150, 3000])
})

test('only --early-commit=false turns off early commit between regions', () => {
  assert.equal(configOf({ 'enable-fast-path': false }).earlyCommit, true)
  assert.equal(configOf({ 'early-commit': false }).earlyCommit, false)
})

test('--c-raft-fast-path follows --enable-fast-path unless it is given', () => {
  assert.ok(configOf({ 'enable-fast-path': true }).fastPath)
  assert.ok(configOf({ 'c-raft-fast-path': true }).fastPath)
  assert.equal(configOf({ 'enable-fast-path': true, 'c-raft-fast-path': false }).fastPath, undefined)
})

const refused: readonly [Partial<Values>, RegExp][] = [
  [topology('east=a,b;west=c,d'), /"east=a,b;west=c,d" names the unknown member "d".* are a,b,c/],
  [topology('east=a;west=c'), /"east=a;west=c" leaves out the member "b".* are a,b,c/],
  [topology('east=a,b;west=b,c'), /"b" is listed twice, in east and in west/],
  [topology('east=a,b;east=c'), /region "east" is listed twice/],
  [topology('east=a,b,west=c'), /a ";" separates regions/],
  [topology('east=a,b;far west=c'), /not "far west"/],
  [{ 'c-raft-cluster': 'west' }, /is "west", but .* "a" in "east"/],
  [{ 'c-raft-cluster': 'far west' }, /must name this member's region/],
  [{ 'enable-c-raft': false }, /needs --enable-c-raft/],
  [{ 'pre-vote': false }, /needs --pre-vote/],
  [{ 'force-new-cluster': true }, /makes a plain cluster/],
  [{ 'c-raft-election-timeout': 2999 }, /2999ms.*3 times.*1000ms/],
  [{ 'c-raft-heartbeat-interval': 99 }, /99ms.*at least.*100ms/],
  [{ 'c-raft-batch-max-entries': 0 }, /batch-max-entries must lie between 1 and/],
]
for (const [changes, why] of refused) {
  test(`C-Raft refuses ${JSON.stringify(changes)}`, () => assert.throws(() => configOf(changes), why))
}
