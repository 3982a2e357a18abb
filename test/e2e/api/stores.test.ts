/**
 * Runs the commands from the READMEs of VaultDB, metaStore, Mini-etcd and rbkv in order, changing only the program
 * name.
 */
import { test } from 'node:test'
import { etcdctlMissing } from '../../support/etcdctl.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { noSession, ShellSession } from './shell-session.ts'

const noEtcdctl = noSession || etcdctlMissing()

test('VaultDB: a second node joins the first', { skip: noSession }, async () => {
  await using shell = await ShellSession.open()
  await shell.start('node0', 'keelson vault -id node0 ~/node0')
  await shell.shows(`curl -s -XPOST localhost:11000/key -d '{"user1": "batman"}' -w '%{http_code}'`, '200')
  await shell.start(
    'node1',
    'keelson vault -id node1 -haddr localhost:11001 -raddr localhost:12001 -join :11000 ~/node1',
  )
  await shell.shows('curl -s -XGET localhost:11001/key/user1', '{"user1":"batman"}')
  await shell.shows(`curl -s localhost:11001/status | grep -o '"voter":true' | wc -l`, '2')
})

test('VaultDB: one node, then five that tolerate the loss of two', { skip: fullFormOnly || noSession }, async () => {
  await using shell = await ShellSession.open()
  await shell.start('node0', 'keelson vault -id node0 ~/node0')
  await shell.shows(`curl -s -XPOST localhost:11000/key -d '{"user1": "batman"}' -w '%{http_code}'`, '200')
  await shell.shows('curl -s -XGET localhost:11000/key/user1', '{"user1":"batman"}')

  await shell.start(
    'node1',
    'keelson vault -id node1 -haddr localhost:11001 -raddr localhost:12001 -join :11000 ~/node1',
  )
  await shell.start(
    'node2',
    'keelson vault -id node2 -haddr localhost:11002 -raddr localhost:12002 -join :11000 ~/node2',
  )
  await shell.start(
    'node3',
    'keelson vault -id node3 -haddr localhost:11003 -raddr localhost:12003 -join :11000 ~/node3',
  )
  await shell.start(
    'node4',
    'keelson vault -id node4 -haddr localhost:11004 -raddr localhost:12004 -join :11000 ~/node4',
  )
  for (const port of [11000, 11001, 11002, 11003, 11004]) {
    await shell.shows(`curl -s -XGET localhost:${port}/key/user1`, '{"user1":"batman"}')
  }

  await shell.shows(`curl -s localhost:11004/status | grep -o '"voter":true' | wc -l`, '5')
  await shell.stop('node0')
  await shell.stop('node1')
  await shell.shows(`curl -s -XPOST localhost:11004/key -d '{"user1": "robin"}' -w '%{http_code}'`, '200')
  await shell.shows('curl -s localhost:11002/key/user1', '{"user1":"robin"}')
  await shell.start('node1', 'keelson vault -id node1 -haddr localhost:11001 -raddr localhost:12001 ~/node1')
  await shell.shows('curl -s localhost:11001/key/user1', '{"user1":"robin"}')
})

test('a member stopped while joining resumes the join instead of bootstrapping a cluster', {
  skip: fullFormOnly || noSession,
}, async () => {
  await using shell = await ShellSession.open()
  const node1 = 'keelson vault -id node1 -haddr localhost:11001 -raddr localhost:12001'
  await shell.start('early', `${node1} -join :11000 ~/node1`)
  await shell.shows('ls ~/node1', 'join-address')
  await shell.stop('early')
  await shell.start('node1', `${node1} ~/node1`)
  await shell.start('node0', 'keelson vault -id node0 ~/node0')
  await shell.shows(`curl -s -XPOST localhost:11000/key -d '{"user1": "batman"}' -w '%{http_code}'`, '200')
  await shell.shows('curl -s localhost:11001/key/user1', '{"user1":"batman"}')
})

test('metaStore: a single member', { skip: noSession }, async () => {
  await using shell = await ShellSession.open()
  await shell.start('store', 'keelson meta --id 1 --cluster http://127.0.0.1:12379 --port 12380')
  await shell.shows(`curl -s -L http://127.0.0.1:12380/my-key -XPUT -d hello -w '%{http_code}'`, '204')
  await shell.shows('curl -s -L http://127.0.0.1:12380/my-key', 'hello')
})

const peers = 'http://127.0.0.1:12379,http://127.0.0.1:22379,http://127.0.0.1:32379'
const procfile = `
store1: keelson meta --id 1 --cluster ${peers} --port 12380
store2: keelson meta --id 2 --cluster ${peers} --port 22380
store3: keelson meta --id 3 --cluster ${peers} --port 32380
`

test('metaStore: three members from the Procfile; one restarts, a fourth joins and the third is removed', {
  skip: fullFormOnly || noSession,
}, async () => {
  await using shell = await ShellSession.open()
  const commands = new Map([...procfile.matchAll(/^(\w+): (.+)$/gm)].map(([, name = '', line = '']) => [name, line]))
  for (const [name, line] of commands) await shell.start(name, line)
  await shell.shows(`curl -s -L http://127.0.0.1:12380/my-key -XPUT -d foo -w '%{http_code}'`, '204')
  await shell.shows('curl -s -L http://127.0.0.1:22380/my-key', 'foo')

  await shell.stop('store2')
  await shell.shows(`curl -s -L http://127.0.0.1:12380/my-key -XPUT -d bar -w '%{http_code}'`, '204')
  await shell.shows('curl -s -L http://127.0.0.1:32380/my-key', 'bar')
  await shell.start('store2', commands.get('store2') ?? '')
  await shell.shows('curl -s -L http://127.0.0.1:22380/my-key', 'bar')

  await shell.shows(`curl -s -L http://127.0.0.1:12380/4 -XPOST -d http://127.0.0.1:42379 -w '%{http_code}'`, '204')
  await shell.start('store4', `keelson meta --id 4 --cluster ${peers},http://127.0.0.1:42379 --port 42380 --join`)
  await shell.shows('curl -s -L http://127.0.0.1:42380/my-key', 'bar')
  await shell.shows(`curl -s -L http://127.0.0.1:12380/3 -XDELETE -w '%{http_code}'`, '204')
  await shell.ended('store3')
  await shell.shows(`curl -s -L http://127.0.0.1:42380/my-key -XPUT -d four -w '%{http_code}'`, '204')
  await shell.shows('curl -s -L http://127.0.0.1:22380/my-key', 'four')
})

test('Mini-etcd: one node, then three that find each other by name', { skip: noEtcdctl }, async () => {
  await using shell = await ShellSession.open()
  if (isFullForm) {
    await shell.start('dev', 'keelson mini --data=data/default --listen=:2379')
    await shell.shows('etcdctl --endpoints localhost:2379 put foo bar', 'OK')
    await shell.shows('etcdctl --endpoints localhost:2379 get foo --print-value-only', 'bar')
    await shell.stop('dev')
  }

  const peers = 'n1:2380,n2:2381,n3:2382'
  await shell.start('n1', `keelson mini --name n1 --listen=:2380 --peers=${peers}`)
  await shell.start('n2', `keelson mini --name n2 --listen=:2381 --peers=${peers}`)
  await shell.start('n3', `keelson mini --name n3 --listen=:2382 --peers=${peers}`)
  await shell.shows('etcdctl --endpoints localhost:2381 put foo bar', 'OK')
  await shell.shows('etcdctl --endpoints localhost:2382 get foo --print-value-only', 'bar')
})

test('rbkv: members join once and can restart in any order', { skip: noEtcdctl }, async () => {
  await using shell = await ShellSession.open()
  const node = (n: number, join = ''): string =>
    `keelson rbkv --grpc-addr=localhost:950${n} ${join}--raft-addr=localhost:960${n} --log-dir=/tmp/node${n} --kv-dir=/tmp/node${n}`
  const join = '--join-addr=localhost:9501 '
  await shell.start('node1', node(1))
  const joiners = isFullForm ? [2, 3] : [2]
  const count = joiners.length + 1
  for (const n of joiners) await shell.start(`node${n}`, node(n, join))
  await shell.shows(`etcdctl --endpoints localhost:950${count} put foo bar`, 'OK')
  // All are started and no longer learners.
  await shell.shows("etcdctl --endpoints localhost:9501 member list | grep -c 'started.*false$'", String(count))
  for (const n of [1, ...joiners]) await shell.stop(`node${n}`)
  for (const n of [...joiners, 1]) await shell.start(`node${n}`, node(n))
  await shell.shows('etcdctl --endpoints localhost:9502 get foo --print-value-only', 'bar')
})
