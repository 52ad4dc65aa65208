/** The numbers of RDB files: what stands in front of a key says its type, all else has one of the highest. */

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
  hashExpiring: 24,
  hashListpackExpiring: 25,
} as const

export const Opcode = {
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

/** In front of a length of 64 bits. */
export const LENGTH_64 = 0x81
/** Behind the value of a dump: version and checksum. */
export const DUMP_FOOTER_BYTES = 10
