export function findImports(file: string): readonly string[]
