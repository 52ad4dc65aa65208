/** RDB type codes and opcodes. A key is preceded by its type code; opcodes use the highest byte values. */

export const RdbType = {
  string: 0,
  list: 1,
  set: 2,
  zsetOfTexts: 3,
  hash: 4,
  zset: 5,
  module: 7,
  listOfZiplists: 14,
  streamBefore7: 15,
  listOfListpacks: 18,
  stream: 19,
  streamFrom72: 21,
  /** Valkey's types are those of Redis only up to 21. */
  valkeyHashExpiring: 22,
  valkeyPathHash: 23,
  hashExpiring: 24,
  hashListpackExpiring: 25,
  streamFrom86: 26,
  streamFrom88: 27,
  array: 28,
  /** These two have only the values of a hash, and the ID of the template that has the names of its fields. */
  hashListpackOfTemplate: 30,
  hashOfTemplate: 32,
  bitmap: 33,
  setListpackExpiring: 34,
  setExpiring: 35,
} as const

export const Opcode = {
  noEviction: 0xf1,
  /** Valkey uses this value for a command within a snapshot instead. */
  hashTemplate: 0xf2,
  /** Valkey uses this value for a slot import instead. */
  keyMetadata: 0xf3,
  slot: 0xf4,
  functions: 0xf5,
  moduleData: 0xf7,
  idleTime: 0xf8,
  frequency: 0xf9,
  auxiliary: 0xfa,
  sizes: 0xfb,
  expiryMs: 0xfc,
  expirySeconds: 0xfd,
  database: 0xfe,
  end: 0xff,
} as const

/** The prefix of a 64-bit length. */
export const LENGTH_64 = 0x81
/** The version and checksum that follow the value in a dump. */
export const DUMP_FOOTER_BYTES = 10
