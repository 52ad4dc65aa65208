/** The geospatial commands. */
import type { CommandRow } from '../../commands/command.ts'
import { placeCommands } from './places.ts'
import { searchCommands } from './search.ts'

export const geoCommands: readonly CommandRow[] = [...placeCommands, ...searchCommands]
