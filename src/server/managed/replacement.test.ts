import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BrokenInvariant } from '../../base/assert.ts'
import { StorageError } from '../../storage/engine/storage-error.ts'
import { WalCorruptError, WalFormatError } from '../../storage/wal/errors.ts'
import { StartupError } from '../member/start/startup-error.ts'
import { needsReplacement } from './replacement.ts'

const location = { file: '0.wal', offset: 7, what: 'unreadable' }
const systemError = (code: string, syscall: string) => Object.assign(new Error(code), { code, syscall })

test('damaged or lost data needs a replacement', () => {
  for (const error of [
    new WalCorruptError(location),
    new StartupError('dataLost', 'the log ends before the state'),
    new StorageError('Damaged', '', 'wrong checksum'),
    new StorageError('RowsLost', '', 'incomplete'),
    new StorageError('TooOld', '', 'older than the log'),
    new StorageError('ReadFailed', '', 'While pread: Input/output error'),
    systemError('EIO', 'read'),
  ]) {
    assert.equal(needsReplacement(error), true, error.message)
  }
})

test('a newer release, a wrong flag, a problem of the host or a bug needs no replacement', () => {
  for (const error of [
    new WalFormatError(location),
    new StorageError('Unsupported', '', 'written by a newer version'),
    new StartupError('incompatibleVersion', 'invalid downgrade'),
    new StartupError('membersDisagree', 'another region'),
    new StorageError('NotLoadable', '', 'no native module'),
    new StorageError('ReadFailed', '', 'Too many open files'),
    systemError('ENOENT', 'open'),
    systemError('EIO', 'fsync'),
    new BrokenInvariant('the prefix belongs to a known key space'),
    new TypeError('undefined is not a function'),
    new Error('unexpected'),
  ]) {
    assert.equal(needsReplacement(error), false, error.message)
  }
})
