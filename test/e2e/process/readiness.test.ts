import assert from 'node:assert/strict'
import { test } from 'node:test'
import { freePorts } from '../../support/free-port.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

test('a member with a quorum is live but not ready until its client port is open', async (t) => {
  const [port = 0] = await freePorts(1)
  const holdPort = `import { Server } from 'node:net'
    const { listen } = Server.prototype
    Server.prototype.listen = function (...args) {
      if ((args[0].port ?? args[0]) !== ${port}) return listen.apply(this, args)
      process.once('message', () => listen.apply(this, args).once('listening', () => process.send({})))
      console.log('holding the client port')
      return this
    }`
  await using server = KeelsonProcess.spawn({
    dataDir: testDirectory(t),
    port,
    told: true,
    args: ['--listen-metrics-urls=http://127.0.0.1:0'],
    nodeArgs: [`--import=data:text/javascript,${encodeURIComponent(holdPort)}`],
  })
  const { bound } = await server.waitForLine(({ msg }) => msg === 'now serving metrics')
  const paths = ['/livez', '/health?serializable=true', '/readyz/linearizable_read', '/readyz', '/health']
  const statuses = () => Promise.all(paths.map(async (path) => (await fetch(`http://${bound}${path}`)).status))
  await server.waitForLine(({ msg }) => msg === 'holding the client port')
  assert.deepEqual(await statuses(), [200, 200, 200, 503, 503])
  await server.tell({})
  await server.waitForLine(({ msg }) => msg === 'ready to serve client requests')
  assert.deepEqual(await statuses(), [200, 200, 200, 200, 200])
})
