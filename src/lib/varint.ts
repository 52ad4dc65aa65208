/** Varints: unsigned LEB128 integers up to 2^53 - 1, always in shortest form, so a value determines its size. */

/** Bytes that `value` takes. */
export function varintSize(value: number): number {
  let size = 1
  for (let rest = value; rest >= 128; rest = Math.floor(rest / 128)) size++
  return size
}

/** Writes `value` at `offset` and returns the offset after it. The caller must have made room. */
export function writeVarint(target: Buffer, offset: number, value: number): number {
  let rest = value
  let at = offset
  while (rest >= 2 ** 31) {
    target[at++] = (rest % 128) | 0x80
    rest = Math.floor(rest / 128)
  }
  while (rest >= 128) {
    target[at++] = (rest & 0x7f) | 0x80
    rest >>>= 7
  }
  target[at++] = rest
  return at
}

/** Reads the value at `offset`. The next value starts varintSize(value) bytes later. */
export function readVarint(bytes: Buffer, offset: number): number {
  const first = bytes[offset] as number
  if (first < 128) return first
  let value = first & 0x7f
  let scale = 128
  for (let at = offset + 1; ; at++) {
    const byte = bytes[at] as number
    value += (byte & 0x7f) * scale
    // This is also true past the end of the buffer, so corrupt input cannot loop forever.
    if (!(byte >= 128)) return value
    scale *= 128
  }
}
