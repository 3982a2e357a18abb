/** Applies a client's SETTINGS to the sending side (RFC 9113 6.5.2). */
import { ErrorCode, maxFrameDefault, readUint32, Setting, uint31Max } from './frames.ts'
import type { Sender } from './sender.ts'
import type { Stream } from './stream.ts'

const maxFrameMax = 2 ** 24 - 1

/**
 * Applies the settings of one frame in order, and acknowledges them.
 * @param streams the open streams, which a new initial window also affects
 * @returns the error code if the settings are invalid
 */
export function applySettings(
  buffer: Buffer,
  from: number,
  length: number,
  sender: Sender,
  streams: Iterable<Stream>,
): ErrorCode | undefined {
  let initialWindow = sender.initialWindow
  for (let at = from; at < from + length; at += 6) {
    const setting = ((buffer[at] as number) << 8) | (buffer[at + 1] as number)
    const value = readUint32(buffer, at + 2)
    if (setting === Setting.HeaderTableSize) sender.encoder.setTableMax(value)
    else if (setting === Setting.EnablePush && value > 1) return ErrorCode.ProtocolError
    else if (setting === Setting.InitialWindowSize) {
      if (value > uint31Max) return ErrorCode.FlowControlError
      initialWindow = value
    } else if (setting === Setting.MaxFrameSize && (value < maxFrameDefault || value > maxFrameMax)) {
      return ErrorCode.ProtocolError
    }
  }
  // Acknowledge before sending the data that the settings unblock, because clients apply them only on the
  // acknowledgement.
  sender.settingsAck()
  const windowDelta = initialWindow - sender.initialWindow
  sender.initialWindow = initialWindow
  if (windowDelta === 0) return undefined
  for (const stream of [...streams])
    if (!sender.adjustStreamWindow(stream, windowDelta)) return ErrorCode.FlowControlError
  return undefined
}
