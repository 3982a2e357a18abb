import { hexId } from '../../base/bytes.ts'

/** The variable through which the kubelet passes `--replaced-ids` from the controller's ConfigMap. */
export const replacedIdsVariable = 'KEELSON_REPLACED_IDS'

/** True if a restore in place has replaced this volume's data. The list has cluster IDs in hex, and volume IDs. */
export function isReplaced(
  replacedIds: readonly string[],
  { clusterId, volumeId }: { readonly clusterId: bigint; readonly volumeId?: string },
): boolean {
  return replacedIds.some((id) => id === volumeId || id === hexId(clusterId))
}
