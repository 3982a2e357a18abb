import { availableParallelism } from 'node:os'

/** How many test files run at once. It exceeds the number of processors, because most files spend most of their time waiting. */
export const testFilesAtOnce = 2 * availableParallelism() + 1
