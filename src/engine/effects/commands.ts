/** Pub/sub commands: they change no state and only produce effects. */
import type { CommandRow } from '../commands/command.ts'
import { publish, spublish } from './publish.ts'

export const effectCommands: readonly CommandRow[] = [publish, spublish]
