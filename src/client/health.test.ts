import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkLink, findOtherMember, Silence, selectLink } from './health.ts'
import type { Link } from './link.ts'
import type { Reading, Survey } from './probe.ts'

const [used, spare, other] = ['used', 'spare', 'other'].map((endpoint) => ({
  endpoint,
  bytesReceived: 0,
  isReady: true,
})) as [Link, Link, Link]

type Script = (link: Link, elapsedMs: number) => Reading['state']

/** A survey of ten seconds in steps of 50 ms. Only the links that were added get results. */
function scriptSurvey(script: Script): Survey {
  const added = new Set<Link>()
  const survey = {
    elapsedMs: 0,
    add: (link: Link) => added.add(link),
    read: (link: Link) => ({ state: added.has(link) ? script(link, survey.elapsedMs) : 'pending' }),
    next: async () => {
      survey.elapsedMs += 50
      return survey.elapsedMs < 10_000
    },
  }
  return survey as unknown as Survey
}

async function check(script: Script) {
  const survey = scriptSurvey(script)
  const verdict = await checkLink(
    survey,
    scriptSurvey(script),
    used,
    { spare: () => spare, others: () => [other] },
    () => true,
  )
  return [verdict?.link, survey.elapsedMs]
}

test('silence is measured from the last kilobyte of data', () => {
  const survey = { elapsedMs: 0 }
  const link = { bytesReceived: 5_000 }
  const silence = new Silence(survey as Survey, link as Link)
  const isTooLongAt = (elapsedMs: number, bytes: number): boolean => {
    survey.elapsedMs = elapsedMs
    link.bytesReceived += bytes
    return silence.isTooLong
  }
  assert.deepEqual([isTooLongAt(900, 1024), isTooLongAt(1899, 1023), isTooLongAt(1900, 0)], [false, false, true])
})

test('a silent link is left after a grace period, and only for a healthy one', async () => {
  assert.deepEqual(await check((link) => (link === used ? 'pending' : 'healthy')), [spare, 1_500])
  assert.deepEqual(await check((link, ms) => (link === used && ms < 1_450 ? 'pending' : 'healthy')), [used, 1_450])
  assert.deepEqual(await check(() => 'unhealthy'), [undefined, 10_000])
})

test('the grace period starts again if the alternative fails meanwhile', async () => {
  assert.deepEqual(await check((link, ms) => (link === used || ms === 400 ? 'unhealthy' : 'healthy')), [other, 950])
})

test('failed calls move the client to a new connection only if it reaches another member', async () => {
  const find = async (memberId: bigint): Promise<Link> => {
    const survey = { elapsedMs: 0, add: () => {}, read: () => ({ state: 'healthy', memberId }) }
    const current = { link: used, reading: { memberId: 1n } as Reading }
    return (await findOtherMember(survey as unknown as Survey, current, spare)).link
  }
  assert.deepEqual([await find(0n), await find(1n), await find(2n)], [used, used, spare])
})

test('the first link has a head start, unless a call has just failed on it', async () => {
  const select = async (healthyAtMs: number, failed?: Link): Promise<Link> => {
    const survey = scriptSurvey((link, ms) => (ms < (link === used ? healthyAtMs : 50) ? 'pending' : 'healthy'))
    return (await selectLink(survey, [other, used], used, failed)).link
  }
  assert.deepEqual([await select(250), await select(400), await select(0, used)], [used, other, other])
})
