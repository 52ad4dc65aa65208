/** The geospatial commands. */
import type { CommandRow } from '../../commands/command.ts'
import { pointCommands } from './points.ts'
import { searchCommands } from './search.ts'

export const geoCommands: readonly CommandRow[] = [...pointCommands, ...searchCommands]
