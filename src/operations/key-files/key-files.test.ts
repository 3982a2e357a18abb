import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { encodeText } from './bytes.ts'
import { findFormat } from './documents.ts'
import { checkJsonSize, JsonParser } from './json-parser.ts'
import { type ReadOptions, readKeyFile, writeKeyFile } from './key-files.ts'

function read(text: string, options?: ReadOptions): Record<string, string> {
  return Object.fromEntries(readKeyFile(Buffer.from(text, 'latin1'), options).map(({ key, value }) => [key, value]))
}

test('an import rejects UTF-32, and UTF-16 without a byte order mark, by name', () => {
  const unmarked = Buffer.from('b: 1', 'utf16le')
  for (const file of [unmarked, Buffer.from(unmarked).swap16(), Buffer.concat([Buffer.from('a: 1\n'), unmarked])])
    assert.throws(() => readKeyFile(file), /UTF-16 without a byte order mark/)
  assert.throws(() => readKeyFile(Buffer.from('fffe00007b0000007d000000', 'hex')), /UTF-32. Save it as UTF-8/)
})

test('an import keeps a valid U+FFFD, and rejects the invalid bytes that it stands for', () => {
  assert.deepEqual(read('a: \xef\xbf\xbd'), { a: '\xef\xbf\xbd' })
  assert.throws(() => read('a: \xef\xbf\xbd\nb: gr\xfcn'), /line 2 is not UTF-8/)
})

const ordinaryFiles = {
  'YAML with a byte order mark and CRLF': Buffer.from('\ufeff# note\r\na: 1.10\r\n'),
  'JSON in UTF-16': Buffer.from('\ufeff{\r\n\t"a": 1.10\r\n}', 'utf16le'),
  'YAML with CR alone': Buffer.from('# note\ra: 1.10\r'),
  'YAML between separators': Buffer.from('---\na: 1.10\n---\n'),
  'one entry without a list, as PowerShell writes it': Buffer.from('{"key":"a","value":"1.10"}'),
  'a list with a number': Buffer.from('[{"key":"a","value":1.10}]'),
  'the output of etcdctl': Buffer.from('{"header":{"revision":2},"kvs":[{"key":"YQ==","value":"MS4xMA=="}]}'),
}
for (const [name, file] of Object.entries(ordinaryFiles)) {
  test(`an import reads ${name}`, () => assert.deepEqual(readKeyFile(file), [{ key: 'a', value: '1.10' }]))
}

test('an import reads JSON Lines and several YAML documents', () => {
  for (const text of ['{"key":"a","value":1}\r\n\r\n{"key":"b","value":"null"}\r\n', 'a: 1\n---\nb: "null"']) {
    assert.deepEqual(readKeyFile(Buffer.from(text)), [
      { key: 'a', value: '1' },
      { key: 'b', value: 'null' },
    ])
  }
})

test('only an explicit empty string empties a key', () => {
  assert.deepEqual(read(`a: ""\nb: ''\nc: "#fff"\nd: !!str null`), { a: '', b: '', c: '#fff', d: 'null' })
  const missing = ['#ff0000', '', 'null', 'Null', 'NULL', '~', '&anchor', '!!str', '|', '>-']
  for (const value of missing) {
    assert.throws(() => read(`x: y\ncolour: ${value}\nz: y`), /Line 2, column \d+: "colour" has no value/, value)
    assert.throws(() => read(`x:\n  colour: ${value}\n`, { flatten: true }), /"x\/colour" has no value/, value)
    assert.throws(() => read(`- key: a\n  value: ${value}\n`), /"value" has no value/, value)
  }
})

test('a malformed file is rejected with its line and column, and is not read as another format', () => {
  const rows: [string, RegExp, ReadOptions?][] = [
    ['', /is empty/],
    ['a=b', /must hold a list/],
    ['a: b\na: c', /Line 2, column 1: "a" is repeated/],
    ['[{"key":"a","value":"b","value":"c"}]', /Line 1, column 25: "value" is repeated/],
    ['[{"key":"a","value":"b"},\n{"key":"a","value":"c"}]', /Line 2, column 1: "a" is repeated/],
    ['a: b\npassword: !abc', /Line 2, .*YAML tag !abc/],
    ['a: *b', /Line 1, column 4: the alias \*b/],
    ['a: &x {b: c}\nd:\n  <<: *x', /Line 3, column 3: YAML merge keys/, { flatten: true }],
    ['a: {{ dir }}', /Line 1, column 5: a name must be text/, { flatten: true }],
    ['a: b\n c: d', /Line 1, column 4: not valid YAML/],
    ['{a, b: c}', /"a" has no value/, { format: 'yaml' }],
    ['{"a": 1 // note\n}', /Remove comments/, { format: 'yaml' }],
    ['a: b', /Line 1, column 1: not valid JSON/, { format: 'json' }],
    ['{"a": null}', /Line 1, column 7: "a" has no value/],
    ['{"a": }', /Line 1, column 7: not valid JSON/],
    ['{"a": "b",\r\n}', /Line 2, column 1: not valid JSON/],
    ['{"a": True}', /Line 1, column 7: not valid JSON/],
    ['{"a": 010}', /Line 1, column 7: not valid JSON/],
    ['{"a": "b\nc"}', /Line 1, column 9: .*closing quote/],
    ['{"a": "C:\\apps"}', /Line 1, column 10: .*an escape/],
    ['{"a": "\\ud800"}', /unpaired surrogate/],
    ['{"a": "b"', /Line 1, column 10: .*the end of the text/],
    ['{"a": "b"}\n{"c": }', /Line 2, column 7/],
    ['{\n// note\n"a": "b"}', /Line 2, column 1: .*Remove comments/],
    [encodeText('{“a”: “b”}'), /straight double quotes/],
    ['['.repeat(100_000), /nested more than/],
    ['{"header":{},"kvs":[{"key":"YQ=="}]}', /without --keys-only/],
    ['{"header":{},"kvs":[{"key":"YQ==","value":null}]}', /has no value/],
    ['[{"key":"YQ==","mod_revision":2,"value":"Yg=="}]', /"mod_revision", so it may be in base64/],
    ['{"key":"YQ==","mod_revision":2,"value":"Yg=="}', /may be in base64/],
    ['[{"key":"a","flags":0,"value":"Yg=="}]', /"flags", so it may be in base64/],
    ['a: b\nc: \xe9', /line 2 is not UTF-8: convert it to UTF-8/],
    ['a: {b: c}', /Line 1, column 4: "a" is a nested mapping/],
    ['- {key: a, valueBase64: "*"}', /Line 1, column 25: "valueBase64" is not base64/],
    ['{"": "b"}', /empty key/],
  ]
  for (const [text, message, options] of rows) assert.throws(() => read(text, options), message, text.slice(0, 80))
})

test('a file name declares the format', () => {
  assert.deepEqual(['a.JSON', 'a.jsonl', 'a.yml', 'a'].map(findFormat), ['json', 'json', 'yaml', undefined])
  assert.throws(() => findFormat('app.properties'), /Convert it to JSON or YAML/)
})

test('flattening joins names and list indexes with slashes', () => {
  const flat = { 'db/host': 'h', 'db/ports/0': '1.10', 'db/ports/1/a': 'true', 'header/tags': '[]' }
  const files = [
    'db:\n  host: h\n  ports: [1.10, {a: true}]\nheader/:\n  tags: []',
    '{"db": {"host": "h", "ports": [1.10, {"a": true}]}, "header": {"tags": []}}',
  ]
  for (const file of files) assert.deepEqual(read(file, { flatten: true }), flat)
  assert.deepEqual(read('a: &x {b: c}\nd: *x', { flatten: true }), { 'a/b': 'c', 'd/b': 'c' })
  assert.throws(() => read('a/b: c\na: {b: d}', { flatten: true }), /Line 2, column 8: "a\/b" is repeated/)
})

test('the JSON parser accepts exactly the texts that JSON.parse accepts', async () => {
  const accepts = (parse: () => unknown): boolean => {
    try {
      parse()
      return true
    } catch {
      return false
    }
  }
  const insertion = fc.constantFrom('', ...'{}[]",:\\0-.eu \n\t\0')
  await fc.assert(
    fc.property(fc.json(), fc.nat(), insertion, fc.nat(1), (json, position, inserted, removed) => {
      const at = position % json.length
      const text = json.slice(0, at) + inserted + json.slice(at + removed)
      return accepts(() => new JsonParser(text).parseDocument()) === accepts(() => JSON.parse(text))
    }),
    { numRuns: 2000 },
  )
})

for (const lines of [
  ['{"key": "/a", "value": "1"}', '{"key": "/b", "value": "2", "comment": "extra"}'],
  ['{"key": "/a", "value": "1", "lease": {"ttl": 5}}'],
  ['{"keyBase64": "L2E=", "value": "1", "comment": null}', '{"key": "/b", "valueBase64": "Mg==", "id": 2}'],
  ['{"key": "/a", "value": "1"}', '{"key": "/b"}'],
  ['{"Key": "/a", "Value": "1"}', '{"key": "/b", "value": "2"}'],
  ['{"key": "/a", "value": "1", "valueBase64": "MQ=="}'],
  ['{"key": "L2E=", "value": "MQ==", "flags": 0}'],
]) {
  test(`JSON Lines are read like a list: ${lines.join(' ')}`, () => {
    const outcome = (text: string): unknown => {
      try {
        return readKeyFile(Buffer.from(text))
      } catch (error) {
        return String(error).replace(/\d+/g, 'N')
      }
    }
    assert.deepEqual(outcome(`${lines.join('\n')}\n`), outcome(`[${lines.join()}]`))
  })
}

test('a mapping that could be one entry or several keys is rejected', () => {
  const file = Buffer.from('key: a\nvalue: b\nother: c\n')
  assert.throws(() => readKeyFile(file), /Put it in a list if it is one entry, or flatten it/)
  assert.equal(readKeyFile(file, { flatten: true }).length, 3)
})

test('the size check of JSON counts exactly the fields and list items', async () => {
  const count = (value: unknown): number =>
    typeof value === 'object' && value !== null
      ? Object.values(value).reduce((sum: number, each) => sum + 1 + count(each), 0)
      : 0
  await fc.assert(
    fc.property(fc.jsonValue(), fc.nat(2), (value, indent) => {
      const text = JSON.stringify([value], null, indent)
      checkJsonSize(text, count([value]))
      assert.throws(() => checkJsonSize(text, count([value]) - 1), /exceeds the limit/)
    }),
  )
})

test('a leased key is recognized in an export of either format, and in the output of etcdctl', () => {
  const pairs = [
    { key: 'a', value: '1', isLeased: true },
    { key: 'b', value: '1' },
  ]
  for (const text of [
    writeKeyFile(pairs, 'json'),
    writeKeyFile(pairs, 'yaml'),
    '{"key":"a","value":1,"leased":true}\n{"key":"b","value":1,"leased":false}',
    '[{"key":"a","value":1,"lease":"694d"},{"key":"b","value":1,"lease":0}]',
    '{"header":{},"kvs":[{"key":"YQ==","value":"MQ==","lease":7587893542216459781},{"key":"Yg==","value":"MQ=="}]}',
    '{"header":{},"kvs":[{"key":"YQ==","value":"MQ==","lease":"-5"},{"key":"Yg==","value":"MQ==","lease":"0"}]}',
  ])
    assert.deepEqual(readKeyFile(Buffer.from(text)), pairs, text)
  assert.throws(() => read('[{"key":"a","value":1,"leased":"maybe"}]'), /"leased" must be true or false/)
})

function dumpOf(values: readonly string[], more: object = {}): string {
  return JSON.stringify({ header: {}, kvs: values.map((value, i) => ({ key: btoa(`k${i}`), value })), ...more })
}

test('the output of etcdctl is rejected if a script has decoded its values or keys', () => {
  for (const values of [
    ['no'],
    ['12'],
    ['staging'],
    ['a b c d'],
    ['abd='],
    ['YQ==', 'no'],
    ['true', '8080', '', 'Prod'],
  ])
    assert.throws(() => read(dumpOf(values)), /a script may have decoded/, values.join())
  assert.throws(() => read('{"header":{},"kvs":[{"key":"app","value":"YQ=="}]}'), /"key" is not base64/)
})

test('the output of etcdctl may have binary values, and values whose base64 resembles a word', () => {
  for (const values of [['\xff\xfe\xfd'], ['\0\0\0'], [atob('true'), 'text'], ['blu'], ['']])
    assert.deepEqual(Object.values(read(dumpOf(values.map(btoa)))), values)
})

test('a partial output of etcdctl is read with a warning', () => {
  const listWarnings = (fields: object): string[] => {
    const warnings: string[] = []
    assert.equal(readKeyFile(Buffer.from(dumpOf(['YQ=='], fields)), {}, (each) => warnings.push(each)).length, 1)
    return warnings
  }
  assert.match(listWarnings({ more: true, count: 7 }).join(), /partial: it has only 1 of the 7 keys/)
  assert.match(listWarnings({ count: '7' }).join(), /only 1 of the 7 keys/)
  assert.match(listWarnings({ more: true }).join(), /only some of the keys/)
  assert.deepEqual(listWarnings({ more: false, count: 1 }), [])
})
