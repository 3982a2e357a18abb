export const root: string
export const sourceFiles: readonly string[]
export const testFiles: readonly string[]
export function hasVariants(file: string): boolean
