import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Codec } from './json-codec.ts'
import { historyCalls } from './messages.ts'

const { historySample, historyTally, historyHash, historyEvidence } = historyCalls

test('the messages of release 0.4 keep their bytes', () => {
  const messages: [Codec<unknown>, string][] = [
    [historySample.request, '{"keys":["a","\\u0000ÿ"],"withValues":true}'],
    [historySample.response, '{"revision":3,"keys":2,"authRevision":1,"leases":0,"leaseGrants":0,"hash":"ab"}'],
    [historySample.response, '{"revision":3,"authRevision":1,"leases":0,"leaseGrants":0,"hash":"ab"}'],
    [historyTally.response, '["1","18446744073709551615"]'],
    [historyHash.request, '{"from":{"main":0,"sub":0},"revision":3,"compactRevision":-1}'],
    [historyHash.response, '{"hash":4294967295,"next":{"main":2,"sub":1}}'],
    [historyHash.response, '{"hash":0}'],
  ]
  for (const [codec, text] of messages) assert.equal(codec.encode(codec.decode(Buffer.from(text))).toString(), text)
})

test('a malformed message is rejected with the name of its field', () => {
  const messages: [Codec<unknown>, string, RegExp][] = [
    [historySample.request, 'null', /KeySample is not an object/],
    [historySample.request, '{"keys":"a"}', /keys is not an array/],
    [historySample.request, '{"keys":[1]}', /keys\[0] is not a string/],
    [historySample.request, '{"keys":[]}', /withValues is not a boolean/],
    [historyTally.response, '[""]', /is not a decimal id/],
    [historyHash.request, '{"from":{"main":-1}}', /from.main is not an integer/],
    [historyEvidence.response, '{"appliedIndex":1.5}', /appliedIndex is not an integer/],
  ]
  for (const [codec, text, error] of messages) assert.throws(() => codec.decode(Buffer.from(text)), error)
})
