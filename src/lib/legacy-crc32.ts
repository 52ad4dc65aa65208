/** PostgreSQL's legacy CRC-32, which shifts left although its table is that of the reflected algorithm. */

const TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb8_8320 : 0)
  return crc
})

/** Adds a byte. A checksum starts as -1, and is inverted at the end. */
export function legacyCrcStep(crc: number, byte: number): number {
  return (TABLE[((crc >>> 24) ^ byte) & 0xff] as number) ^ (crc << 8)
}
