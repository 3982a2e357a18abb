/** Unusual and malformed JSON for each type of field: what the gateway reads from it, and what it rejects. */
import assert from 'node:assert/strict'
import { methods, type Subject, section } from './harness.ts'

interface Field {
  readonly path: string
  /** `@` stands for the JSON under test. */
  readonly body: string
  readonly accepted: readonly string[]
  readonly rejected: readonly string[]
}

const deepList = `${'['.repeat(9000)}${']'.repeat(9000)}`

// biome-ignore format: a table
const fields: Record<string, Field> = {
  'a signed 64-bit integer': {
    path: 'lease/timetolive', body: '{"ID":@}',
    accepted: ['null', '-0', '0e9999999999999', '9223372036854775807', '"-9223372036854775808"'],
    rejected: ['01', '"01"', '"+1"', '1.5', '"1."', '"1e"', '""', '" 1"', '"1 "', '"0x1"', '"1a"', '"1_0"', '"NaN"', 'true', '[1]', '{}',
      '9223372036854775808', '1e400', '{"\\u0000exact":"1"}', deepList],
  },
  'an unsigned 64-bit integer': {
    path: 'maintenance/alarm', body: '{"memberID":@}',
    accepted: ['18446744073709551615', '"18446744073709551615"', '-0'],
    rejected: ['-1', '"-1"', '18446744073709551616'],
  },
  'an enum, which is a 32-bit integer': {
    path: 'maintenance/alarm', body: '{"alarm":@}',
    accepted: ['null', '"NOSPACE"', '"nospace"', '""', '"1"', '1.0', '2147483647', '-2147483648'],
    rejected: ['2147483648', '-2147483649', '1.5', 'true', '[]', '{}', '"\\ud800"'],
  },
  'a bool': {
    path: 'kv/range', body: '{"key":"YQ==","keys_only":@}',
    accepted: ['null', 'true', 'false'],
    rejected: ['"true"', '1', '0', '""', 'True', '[]', '{}'],
  },
  'a repeated field': {
    path: 'kv/txn', body: '{"compare":@}',
    accepted: ['null', '[]', '[{"key":"YQ=="},{"key":"YQ=="}]'],
    rejected: ['{"key":"YQ=="}', '[null]', '[[]]', '[1]', '""', '[{"key":"YQ=="},]'],
  },
  'a nested message': {
    path: 'kv/txn', body: '{"success":[{"request_txn":@}]}',
    accepted: ['{}', '{"success":null}', '{"\\u0000exact":"1"}', '{"\\u0000repeated":["success"],"success":[]}'],
    rejected: ['[]', '"{}"', '1.5', 'false', '{"success":[{"request_put":{"key":"YQ==","value":"1"}}]}', '{"success":[],"success":[]}'],
  },
  'a oneof': {
    path: 'kv/txn', body: '{"compare":[{"key":"YQ==",@}]}',
    accepted: ['"version":null,"lease":1', '"version":1,"lease":null'],
    rejected: ['"version":0,"lease":1', '"version":1,"version":1'],
  },
  'field names': {
    path: 'kv/range', body: '{"key":"YQ==",@}',
    accepted: ['"Key":1', '"__proto__":1', '"x":1,"x":2', '"x":{"key":1,"key":2}', '"x":"key"', '"x":"\\\\","y":"\\",\\"key\\":"', `"x":${deepList}`],
    rejected: ['"key":"Yg=="', '"x":{},"key" : "Yg=="', '"k\\u0065y":"Yg=="', '"limit":null,"limit":1', '"range_end":null,"rangeEnd":"Yg=="',
      '"keysOnly":true,"keysOnly":true', 'limit:1', '', `"x":${'{"x":'.repeat(10_000)}1${'}'.repeat(10_000)}`],
  },
  'the whole body': {
    path: 'lease/leases', body: '@',
    accepted: ['', ' \r\n\t{}', '{}x', '{}}', '{}{', '{}{}'],
    rejected: ['null', '1', '"{}"', '[{}]', 'x{}', '\0'],
  },
}

async function assertRejected({ post }: Subject, path: string, body: string): Promise<void> {
  const { status, json } = await post(`/v3/${path}`, body)
  assert.deepEqual([status, json['code']], [400, 3], body.slice(0, 100))
  assert.doesNotMatch(String(json['message']), /^etcdserver:/, 'the request does not reach the service')
}

section('5.4 Gateway: malformed JSON', {}, (behaviour) => {
  for (const [name, { path, body, accepted, rejected }] of Object.entries(fields)) {
    behaviour(name, async (subject) => {
      for (const json of accepted)
        assert.equal((await subject.post(`/v3/${path}`, body.replace('@', json))).status, 200, json.slice(0, 100))
      for (const json of rejected) await assertRejected(subject, path, body.replace('@', json))
    })
  }

  behaviour('a string must consist of whole characters', async (subject) => {
    for (const json of ['null', '"\\ud83d\\ude00"', '"\\u0000"']) {
      const response = await subject.post('/v3/auth/role/get', `{"role":${json}}`)
      assert.equal(response.json['message'], 'etcdserver: role name not found')
    }
    for (const json of ['1', '1.5', 'true', '["a"]', '{}', '"\\ud83d"', '"\\x41"', '"\n"'])
      await assertRejected(subject, 'auth/role/get', `{"role":${json}}`)
  })

  behaviour('an integer has many spellings, and ends at a separator in a string', async ({ post }) => {
    for (const json of ['12.0', '"1.2e1"', '120e-1', '1.2e0000000000001', `12.${'0'.repeat(500)}`])
      assert.equal((await post('/v3/lease/timetolive', `{"ID":${json}}`)).json['ID'], '12', json)
  })

  behaviour('base64 is decoded whole, or is rejected and leaves the value unchanged', async (subject) => {
    const key = subject.prefix()
    const put = (value: unknown) => JSON.stringify({ key: btoa(key), value })
    const stored = async () => (await subject.client.call(methods.range, { key })).kvs[0]?.value.toString('latin1')
    const decoded = { '\n': '', YQ: 'a', '-_8': '\xfb\xff', 'YR==': 'a', 'YW\r\nI=\r\n': 'ab', 'YWJj\n': 'abc' }
    for (const [text, value] of Object.entries(decoded)) {
      assert.equal((await subject.post('/v3/kv/put', put(text))).status, 200, text)
      assert.equal(await stored(), value)
    }
    for (const value of [
      '1',
      'hello',
      'YQ=',
      '=',
      'Y===',
      'YWJj=',
      'YQ==YQ==',
      '+_8=',
      'YW I',
      'YQ==\n',
      'YWI\n',
      1,
      [97],
    ])
      await assertRejected(subject, 'kv/put', put(value))
    assert.equal(await stored(), 'abc')
  })

  behaviour('a stream serves its messages, and ignores trailing data', async ({ post }) => {
    for (const trailer of ['x', '}', '{', '\0', ',{"ID":2}']) {
      const { status, json } = await post('/v3/lease/keepalive', `{"ID":4711}${trailer}`)
      assert.deepEqual([status, (json['result'] as { ID: string } | undefined)?.ID], [200, '4711'], trailer)
    }
  })

  behaviour('a stream does not serve a malformed message, and only Keelson reports it', async ({ kind, http }) => {
    for (const body of ['x', '{"ID":"01"}', '{"ID":1,"ID":2}']) {
      const { status, text } = await http('/v3/lease/keepalive', { method: 'POST', body })
      assert.doesNotMatch(text, /"result"/)
      if (kind === 'keelson') assert.equal(status, 400)
    }
  })
})
