import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { controllerMetricTable } from '../../platform/telemetry/controller-table.ts'
import { createLogger } from '../../platform/telemetry/log.ts'
import { createMetricSet } from '../../platform/telemetry/metrics.ts'
import { HttpService } from './http-service.ts'
import { hasIpv6 } from './ipv6.fixture.ts'

const page = createMetricSet(controllerMetricTable)
const http = new HttpService({
  shutdownIntent: async (slot) => {
    if (slot === 'k-9') throw new Error('the API server is away')
    return { intent: slot === 'k-3' ? 'decommission' : 'restart', mustLeave: slot === 'k-2' }
  },
  isTerminating: (slot) => slot === 'k-3',
  metricsText: page.render,
  logger: createLogger({ level: 'fatal', format: 'json', outputs: [], caller: 'test' }),
})
let url = ''

before(async () => {
  url = `http://127.0.0.1:${await http.listen('0.0.0.0', 0)}`
})

after(() => http.close())

async function ask(path: string, body?: string): Promise<{ status: number; text: string }> {
  const response = await fetch(`${url}${path}`, body === undefined ? {} : { method: 'POST', body })
  return { status: response.status, text: (await response.text()).trim() }
}

test('the default listen address also accepts IPv6', { skip: !hasIpv6 && 'no IPv6 loopback address' }, async () => {
  const response = await fetch(`http://[::1]:${new URL(url).port}/v1/intent`, {
    method: 'POST',
    body: '{"slot":"k-3"}',
  })
  assert.deepEqual(await response.json(), { intent: 'decommission', ending: true })
})

const rows = [
  { path: '/v1/intent', body: '{"slot":"k-3"}', status: 200, text: /^\{"intent":"decommission","ending":true\}$/ },
  { path: '/v1/intent', body: '{"slot":"k-1"}', status: 200, text: /^\{"intent":"restart","ending":false\}$/ },
  { path: '/v1/intent', body: '{"slot":"k-2"}', status: 200, text: /"mustLeave":true/ },
  { path: '/v1/intent', body: '{"slot":"k-9"}', status: 503, text: /API server is away/ },
  { path: '/v1/intent', body: 'null', status: 400, text: /expected a body/ },
  { path: '/v1/intent', body: 'x'.repeat(5000), status: 503, text: /larger than 4096/ },
  { path: '/v1/intent', body: undefined, status: 404, text: /no route for GET/ },
  { path: '/livez', body: undefined, status: 200, text: /^ok$/ },
  { path: '/metrics', body: undefined, status: 200, text: /^keelson_controller_lease_held 0$/m },
]
for (const { path, body, status, text } of rows) {
  test(`${body === undefined ? 'GET' : 'POST'} ${path} ${body?.slice(0, 20) ?? ''}: ${status}`, async () => {
    const answer = await ask(path, body)
    assert.equal(answer.status, status)
    assert.match(answer.text, text)
  })
}
