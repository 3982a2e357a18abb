export interface Mount {
  /** The directory of the file system that appears at `mountPoint`. */
  readonly root: string
  readonly mountPoint: string
  readonly type: string
  /** The options of the file system, not those of this mount. */
  readonly options: readonly string[]
}

export const mountTablePath = '/proc/self/mountinfo'

/** See proc_pid_mountinfo(5). */
export function parseMounts(mountinfo: string): Mount[] {
  return (mountinfo.match(/[^\n]+/g) ?? []).map((line) => {
    const [mount = '', fileSystem = ''] = line.split(' - ')
    const [, , , root = '', mountPoint = ''] = mount.split(' ').map(unescapeOctal)
    const [type = '', , options = ''] = fileSystem.split(' ')
    return { root, mountPoint, type, options: options.split(',') }
  })
}

function unescapeOctal(field: string): string {
  return field.replaceAll(/\\([0-7]{3})/g, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 8)))
}
