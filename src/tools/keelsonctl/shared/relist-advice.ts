/** What an operator must do about the clients of a cluster whose recovery has skipped revisions. */
export const relistAdvice =
  "Watchers must list their keys again. Restart the clients that never do, such as programs with etcd's gRPC resolver"
