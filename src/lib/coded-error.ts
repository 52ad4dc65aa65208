/**
 * Error codes. Errors that cross a seam carry the `code` of the operating system (ENOENT, EIO, ENOSPC, ECONNRESET…) or
 * one of our own (CANCELLED). Callers decide by the code, never by the message.
 */
import { AssertionError } from './assert.ts'

export interface CodedError extends Error {
  code: string
}

export function codedError(code: string, message: string): CodedError {
  return Object.assign(new Error(`${code}: ${message}`), { code })
}

/** The error's code, or '' when it has none. */
export function errorCode(error: unknown): string {
  if (!(error instanceof Error) || !('code' in error)) return ''
  return typeof error.code === 'string' ? error.code : ''
}

/** True for errors that only a bug can cause. They must terminate the process and never be retried. */
export function isBug(error: unknown): boolean {
  if (error instanceof AssertionError) return true
  return (error instanceof TypeError || error instanceof ReferenceError) && errorCode(error) === ''
}
