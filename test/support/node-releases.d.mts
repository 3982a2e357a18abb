export interface NodeRelease {
  readonly node: string
  readonly npm: string
}

export const mainRelease: NodeRelease
export function fetchNode(release: NodeRelease, platform?: string): string
