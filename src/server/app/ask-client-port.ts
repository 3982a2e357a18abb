/** The caller's side of `protocols/http/serving-probe.ts`. */
import type { IncomingMessage } from 'node:http'
import { shape } from '../../base/shape.ts'
import { type DialOptions, dial } from '../../consensus/peer/dial.ts'
import { parsePeerUrl } from '../../consensus/peer/peer-url.ts'
import { readBody } from '../../platform/io/read-body.ts'
import { servingProbeTarget } from '../../protocols/http/serving-probe.ts'
import type { AskClientPort } from '../member/availability/peer-survey.ts'
import { queryTimeoutMs } from '../member/peers/queries.ts'

const statusShape = shape.object({
  serves: shape.boolean,
  isReady: shape.boolean,
  oldestRevision: shape.optional(shape.integerFrom(1)),
})
const bodyBytesMax = 4096

/** @param tls the credentials of this member's own client port */
export function createAskClientPort(tls: DialOptions['tls']): AskClientPort {
  return async (url, clusterId, memberId) => {
    const request = dial(parsePeerUrl(url), { method: 'GET', path: servingProbeTarget(clusterId, memberId), tls })
    const timer = setTimeout(() => request.destroy(new Error(`${url} did not respond in time`)), queryTimeoutMs)
    try {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        request.on('error', reject).on('response', resolve).end()
      })
      const body = await readBody(response, bodyBytesMax)
      if (response.statusCode !== 200) throw new Error(`${url} responded with status ${response.statusCode}`)
      return statusShape(JSON.parse(body.toString()), '')
    } finally {
      clearTimeout(timer)
      request.destroy()
    }
  }
}
