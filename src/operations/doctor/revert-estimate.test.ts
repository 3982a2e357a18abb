import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StatusResponse } from '../../generated/etcdserverpb/maintenance.ts'
import { MetricsText } from '../metrics/metrics-text.ts'
import { estimateRevertHazard, type ObservedMember } from './revert-estimate.ts'

function member(enabled: number | undefined, dbSizeInUse = 0): ObservedMember {
  const metrics =
    enabled === undefined ? undefined : new MetricsText(`keelson_compact_to_fit_enabled_count ${enabled}\n`)
  return { name: 'a', status: StatusResponse.create({ dbSizeQuota: 1000, dbSizeInUse }), metrics, isDown: false }
}

test('a member whose status or metrics are unreadable is a danger, unless it is down or no member compacts', () => {
  const silent = { name: 'b', status: undefined, metrics: undefined, isDown: false }
  const growth = { rowBytes: 100, costBytesMax: 10, changedKeys: 2 }
  const cases: readonly [readonly ObservedMember[], boolean, RegExp][] = [
    [[member(1), silent], false, /member b does not respond/],
    [[silent], false, /member b does not respond/],
    [[member(undefined, 750)], false, /quota of member a/],
    [[member(1), silent], true, /^safe/],
    [[member(1), { ...silent, isDown: true }], false, /^safe/],
    [[member(0, 750), silent], false, /^safe/],
  ]
  for (const [members, isOneTransaction, expected] of cases)
    assert.match(estimateRevertHazard(members, { growth, isOneTransaction }) ?? 'safe', expected)
})
