/** Lets a Go program that is only a tool of the tests collect garbage less often. That saves a third of Helm's CPU time. */
export const goToolEnv: NodeJS.ProcessEnv = { GOGC: '800', GOMEMLIMIT: '768MiB', ...process.env }
