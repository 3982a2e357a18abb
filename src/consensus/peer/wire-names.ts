/** Paths and headers of the peer port. */
export const streamPath = '/keelson/stream'
export const snapshotPath = '/keelson/snapshot'
/** In a 103 response to a snapshot: the receiver knows the fast digest (`snapshot-format.ts`). */
export const fastDigestHeader = 'keelson-fast-digest'
export const callPath = '/keelson/rpc/'

/** Sent in every response, as in etcd: the responding member's cluster id in hex. */
export const clusterHeader = 'x-etcd-cluster-id'

/** Carries the reason of a `RequestError` back to the caller. */
export const reasonHeader = 'keelson-reason'

/** The value of the `Upgrade` header. Increment the number for any framing change that older members cannot read. */
export const streamProtocol = 'keelson-peer/1'

/**
 * A member that requires authentication sends a challenge in responses, and expects a proof in requests
 * (`authenticator.ts`).
 */
export const challengeHeader = 'keelson-challenge'
export const proofHeader = 'keelson-proof'
/** In the response that accepts a stream: the instance ID of the process, see `duplicate-members.ts`. */
export const instanceHeader = 'x-keelson-instance'
/** In the same response: where the other members' streams come from, see `learned-address.ts`. */
export const sourcesHeader = 'keelson-sources'
