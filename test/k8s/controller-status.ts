/** Waits for the controller's events and conditions. */
import assert from 'node:assert/strict'
import { parseStatus } from '../../src/kubernetes/controller/model/membership-map.ts'
import { at } from '../support/kubernetes/chart.ts'
import { type ControlPlane, pollApi } from '../support/kubernetes/control-plane.ts'

/** Resolves with the event's message. */
export function waitForControllerEvent(plane: ControlPlane, reason: string, words: RegExp): Promise<string> {
  return pollApi(
    `${reason} ${words}`,
    async () => (await plane.events()).find((event) => event.reason === reason && words.test(event.message))?.message,
  )
}

/** Resolves with `Reason: message` once it matches `words`. */
export function waitForControllerCondition(plane: ControlPlane, type: string, words: RegExp): Promise<string> {
  return pollApi(type, async () => {
    const status = parseStatus(at(await plane.readCore('configmaps/keelson-membership'), 'data'))
    const condition = status?.conditions.find((each) => each.type === type)
    const text = `${condition?.reason}: ${condition?.message}`
    assert.match(text, words)
    return text
  })
}
