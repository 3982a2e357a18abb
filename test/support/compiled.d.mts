export function compiledPath(source: string | URL): string
export function compiledUrl(source: string | URL): string
export function sourcePath(path: string): string
export function compileModule(path: string, text: string): Promise<{ code: string; map: string }>
export function mapPositions(text: string): string
