/**
 * Character classes of Unicode 14.0, as PostgreSQL 15 has them in the locale C.UTF-8 of glibc 2.36. Index entries
 * depend on these tables, so they must never change (Q2). Each lists the lengths of consecutive runs of code points, in
 * base 36. Every second run belongs to the class.
 */

const LETTERS = `1c a 7 q 6 q 1b 1 a 1 4 1 5 n 1 v 1 cq 4 c e 5 7 1 1 1 2e 1 16 5
  1 2 2 4 1 1 6 1 1 3 1 1 1 k 1 2b 1 3v 8
  4m 1 12 2 1 6 15 13 e 1 1 1 2 1 2 1 1 8 r 4 4 t b 5 1k 1 h 4 2u 1 8 4 8 4 g 2 1 g 1c d 2t e 17 9 2 4 1 5
  o 2 j j p 7 b 5 o 1 6 h 16 a c 3 7 6 24 1 g 1 3 4 f 2 a 1 j 1 8 2 2 2 m 1 7 1 1 3 4 3 8 2 2 2 2 1 1 8 1
  4 2 1 5 2 c a 1 4 3 1 6 4 2 2 m 1 7 1 2 1 2 1 2 4 5 4 2 2 2 4 1 7 4 1 1 7 g b 3 1 9 1 3 1 m 1 7 1 2 1 5
  3 9 1 3 1 2 3 1 f 4 2 a 9 4 4 3 1 8 2 2 2 m 1 7 1 2 1 5 3 8 2 2 2 2 9 2 4 2 1 5 2 a 1 1 g 2 1 6 3 3 1 4
  3 2 1 1 1 2 3 2 3 3 3 c 4 5 3 3 1 3 3 1 6 1 e a g 4 1 8 1 3 1 n 1 g 3 8 1 3 1 3 8 2 1 3 2 1 2 4 2 a g 4
  1 8 1 3 1 n 1 a 1 5 3 8 1 3 1 3 8 2 6 2 1 4 2 a 1 2 d d 1 3 1 15 2 8 1 3 1 3 1 1 5 4 7 5 2 a a 6 1 3 1 i
  3 o 1 9 1 1 2 7 8 6 1 1 1 8 6 a 2 2 d 1m 5 7 6 1 2 a 13 2 1 1 1 5 1 o 1 1 1 j 1 3 2 5 1 1 6 1 2 a 2 4 w
  1 v a m 8 1 10 4 h 6 g 1 10 1v 1j 1 1 2 f 6 26 2 12 1 1 5 1 2 17 1 99 1 4 2 7 1 1 1 4 2 15 1 4 2 x 1 4 2
  7 1 1 1 4 2 f 1 1l 1 4 2 1v 11 g g 2e 2 6 3 h8 2 h 1 q 5 23 3 b 7 k b l c k c d 1 3 1 2 c 1g 2 j e 1 4 1
  3 a 12 a 6 2h 7 17 5 1y a v 1 c 4 9 d 14 2 5 b 18 4 q 6 a 12 s 4 1r 2 k b a 6 a d 1 n 2 b 3 1d 1g 1 f 1
  8 3 a 12 16 2 1m 1 b e 1j 9 a 3 1d 2 9 7 17 2 3 15 4 1 6 1 2 3 1 5 5c 13 e b 7q 2 6 2 12 2 6 2 8 1 1 1 1
  1 1 1 v 2 1h 1 7 1 1 3 3 1 7 3 4 2 6 4 d 5 3 1 7 38 1 d 1 g d 2t 1 4 1 2 a 1 1 3 5 6 1 1 1 1 1 1 4 1 b 2
  4 5 5 4 1 h 15 ml 1g 1ee 6d 6 4 3 2 c 12 1 1 5 1 2 1k 7 1 g n 9 7 1 7 1 7 1 7 1 7 1 7 1 7 1 7 1 w 1b 1
  d1 3 p 9 7 5 2 5 4 2e 6 3 1 2i 1 4 5 17 1 2m h w 1c g e8 534 1s h3h 1v 1a 2 7h 3 s k 1b 5 8 3 35 13 9 2
  2v 2 1s 5 2 1 1 1 5 o k 1 x o 1g c 1w 1 1 a a o 6 3 1 1 1a 5 z d t 3 1f 1 c f b 6 v 1 1j 9 e 2 a 6 n 3
  1x 1 1 1 1 o 3 2 g 2 4 b 6 2 6 2 6 9 7 1 7 1 17 1 e 6 3f 5 a 6 8mc c n 4 1d 6is a6 2 2y 12 7 c 5 5 c 1 d
  1 5 1 1 1 2 1 2 1 30 x a3 i 1s 2 1i 14 c 38 5 1 3r j a 7 q 6 q b 2h 3 6 2 6 2 6 2 3 z c 1 q 1 j 1 2 1 f
  2 e y 3f 1x 1h 7f t 3 1d 1b w d u 5 17 5 u 2 10 4 8 1 5 16 4e 2 a 6 10 4 10 4 14 8 1g c b 1 f 1 7 1 2 1
  b 1 f 1 7 1 2 1v 8n 9 m a 8 o 6 1 16 1 9 1x 6 2 1 1 18 1 2 3 1 2 n a n 9 v 1t j 1 2 a m a q 1y 1k 6 2 1s
  4 1 2 5 8 1 3 1 t 16 t 3 t z 8 1 s r 1i a m a j d i 32 21 1j 1f d 1f d 14 8 a 92 16 1 2 3 2 26 t a 1 8 m
  16 i 1a l r n 9 1y w a 1 5 c 1j 9 1 d p 7 a 6 1f 3 a 4 4 8 z 3 1 9 1s 1 4 9 d 1 1 z i 1 y 2 1 6 1 1t 7 1
  1 1 4 1 f 1 a 7 1l 7 a 6 4 1 8 2 2 2 m 1 7 1 2 1 5 3 8 2 2 2 2 3 1 6 1 5 7 4c 1u 1 3 1 4 5 a 5 3 u 1u 2
  2 1 1 8 a 4m 1i 2 7 p 6 y 1r 1 1 3 1 b a 12 1i 2 1 7 a 1i r 2 e 5 a 6 7 55 1l 2v 22 l 8 2 1 2 8 1 2 1 u
  1 2 2 2 2 4 d a 1y 8 2 1a 2 6 1 1 1 2 r 1f 2 a h 20 5 1 i 21 7b 9 1 19 1 7 1 1 f a o u 2 m 1 e 21 7 1 2
  1 18 3 1 1 2 1 3 1 1 2 2 8 a 6 6 1 2 1 11 1 2 1 4 1 1 7 a 8m n 55 1 27 pm 2u 33 h 5g 218 2p f tr 34h g7
  6nt ft 7 v 1 a 6 27 1 a 6 u i 1c g 4 c a 9 l 5 j j4 1s 3k 23 4 1l 7 h 1s 2 1 1 c 2 e 4qg 8 ye 16 9 6w7 4
  1 7 1 2 1 83 19 3 h 4 8 b0 1s4 2z 5 d 3 9 7 a 4 1 4m9 2d 1 1z 1 2 2 1 2 2 2 4 1 c 1 1 1 7 1 1t 1 4 2 8 1
  7 1 s 1 4 1 5 1 1 3 7 1 9g 2 p 1 p 1 v 1 p 1 v 1 p 1 v 1 p 1 v 1 p 1 8 2 1e 1ds v 69 7 1 h 2 7 1 2 1 5
  5x 19 a 7 2 a 4 1 8x u i 18 4 a yu 7 1 4 1 2 1 f 1 5h 1n 1w 3 1 3 1 4 a x2 4 1 r 1 2 1 1 2 1 1 a 1 4 1 1
  1 1 6 1 4 1 1 1 1 1 1 3 1 2 1 1 2 1 1 1 1 1 1 1 1 1 1 2 1 1 2 4 1 7 1 4 1 4 1 1 1 a 1 h 5 3 1 5 1 h hg q
  6 q 6 q 21y a sm wyo w 37d 7 66 2 4g2 e 5rl 2e7 f2 15u 3t7`

/** As in PostgreSQL, this includes the unassigned code points between two marks, and five spacing marks. */
const MARKS = `lc 34 7n 7 7b 19 1 1 1 2 1 2 1 1 20 b 1c l g 1 2t 7 2 6 2 2 1 4 z 1 u r 2j b 1m 9 9 1 o 4 1 9
  1 3 1 5 17 3 1o 8 16 o 1 w 1j 1 1 1 4 8 4 1 3 7 a 2 t 1 1m 1 4 4 8 1 k 2 q 5 1l 1 4 h u 2 3 1 b 2 1l 1 4 8
  4 1 k 2 m 8 1m 1 2 1 1 4 8 a b 2 u 1 1p 1 c 1 1e 1 3 1 1j 1 1 3 5 h b 2 t 1 1m 1 2 1 6 1 5 2 k 2 s 2 1l 2
  4 4 8 1 k 2 t 1 20 1 7 5 2i 1 2 7 c 8 2q 1 2 9 b 6 22 2 r 1 1 1 1 1 4 2 1d e 1 5 1 2 5 1c 9 1 2u 4 1 6 1 2
  2 2 p 2 4 3 g 4 d 1 2 2 6 1 f 1 jj 3 qa 3 t 2 u 2 u 2 1s 2 1 7 8 1 2 b 9 1 19 3 1 1 39 2 y 1 3a 3 4 2 9 1
  6 3 63 2 2 1 1m 1 1 9 1 1 2 8 6 d 1c 2c 1c 1 1 5 1 1 5 1 1 1 12 9 c 2 w 4 2 6 1k 1 1 2 3 1 1 3 1m 8 2 2 48
  3 1 d 1 7 4 1 6 1 3 2 5i 1s k0 x 2da 3 3x 1 2o w fe 4 2z 2 n9w 4 1 a w 2 28 2 7k 1 3 1 4 1 p 2 5 1 47 2 q
  i d 1 12 8 p b 1 1 18 3 1c 1 2 4 2 2 13 1 1v 6 2 2 2 2 c 1 8 1 1b 1 1f 1 1 3 2 2 5 2 1 1 16 2 8 1 6m 1 2 1
  4 1 fn4 1 kh g g g r1 1 6a 1 45 5 1ae f 14 8 4l 2 fx 4 ar 2 49 b 1d 4 3f 1 1i f 15 1 2 2 a 3 1d 4 2 2 7 1
  1p 3 10 5 1 8 1q 1 c 2 1g 9 a 4 2 1 2n 3 2 1 1 2 6 1 4g 1 3 8 l 2 1l 2 3 1 11 f 5f 8 2 3 1 1 n 1 2c 6 1 1
  4 2 1 2 6m 4 6 2 1 2 r 2 2d 8 2 1 1 2 2y 1 1 1 2 6 1 1 2t 3 2 4 1 5 77 9 1 2 74 2 1 1 4 1 40 8 4 1 w a 14
  6 2 4 8 1 9 6 2 3 1a d 1 2 ba e 1 1 2a m 2 7 1 2 1 2 3e l 1 1 20 2 3 1 1 1 9n 2 f0b 5 1n 7 t4 1 1r 4 29 1
  f5k 2 3mp 1z f4 3 h 8 2 7 u 4 44 3 1iz 1j 4 1e 8 1 e 1 m l 11s 17 79 7 af 1 1p 4 15s 7 31 7 gzhx 6o`

/** The runs of assigned code points in which normalization can change, move or combine a character. */
const NORMALIZABLE = `0 oo 2 6 4 7 1 1 1 k 1 b1 15 1e 6 1j 8 r 4 6 b 7i 1 1o 39 1n 2 1d i s 1o 6k f m 1 7 b
  9 2 2 2 4 8 1 4 2 1 5 2 p k m 1 7 1 2 1 2 1 2 2 1 e 3 b 4 1 1 2l a 5 3 1x m j 9 2 2 2 3 7 3 4 2 1g 4 14 5
  3 3 1 4 9 1 2s 9 1 3 1 4 7 2 2t 9 1 3 1 4 7 2 1n 1f 1 3 1 6 4 g 2u 1 4 6 3 8 x 1m 4 t 23 n a 6 e 4 w 20 1
  10 4 13 1 10 1 f 1f 5i a ah 7o w oz m 9 o 21 2m 4i 17 3p c 4i 1q 1w t 2 b 12 v 1d 25 3 1b 1 38 8 1o 48 17
  5 eu 2 6 2 12 2 6 2 8 1 1 1 1 1 1 1 v 2 1h 1 f 1 e 2 6 1 j 2 3 1 9 1 2t 1 c 2 r 1 d 3 x f x f 3w 4 if 1l
  1ec z 9p 3f 2 e o 21 3i 1p 2h c 5y 16 1s 1 2e 2 2v 1d 2m 1 2c c 1b 1 mlp c3 54 8 5n 13 1n 2b 1y q 38 18 26
  3y 2v o s 1l 1o 4 3i i 8mc 1ng 57y 2 2y 12 7 c 5 5 q 1 5 1 1 1 2 1 2 1 3h g cd 2 1i 14 16 6 1f 1 j 1 4 4 5
  1 3r 4 5a 3 6 2 6 2 6 2 3 3 7 1 7 dd 1a 6a s 2c 17 sl 6 1 16 1 9 gh 8 10 3 4 a 3b 13 er 1a ar 3 3m 16 m q
  3a 26 4 10 9 1w 1p 1h r 13 9 2o 1f 18 35 1n 28 a 2 2 2 3 9 1 e 7 3 5 3v 2k 1 5 u 20 54 1i 2 12 y 1x 1n 1m
  2r f 5w 1o 64 u 1 2 2 c 43 b r 20 8 2b b9 e 6x 9 23 6 f9z 6 a 1y x6 2 f56 8 41x 5e l 1y ca 2d 1 1z 1 2 2 1
  2 2 2 4 1 c 1 1 1 7 1 1t 1 4 2 8 1 7 1 s 1 4 1 5 1 1 3 7 1 9g 2 84 2 ji 12s 7 1 h 2 7 1 2 1 5 79 e 9e v h
  1m 159 g 15 24 xg 4 1 r 1 2 1 1 2 1 1 a 1 4 1 1 1 1 6 1 4 1 1 1 1 1 1 3 1 2 1 1 2 1 1 1 1 1 1 1 1 1 1 2 1
  1 2 4 1 7 1 4 1 4 1 1 1 a 1 h 5 3 1 5 1 h g4 4u 1k t d 18 4 9 7 2 1we a sm wyo g0w f2`

function decodedRuns(runs: string): Uint8Array {
  const lengths = runs.split(/\s+/).map((run) => Number.parseInt(run, 36))
  const flags = new Uint8Array(lengths.reduce((sum, length) => sum + length))
  let start = 0
  for (const [run, length] of lengths.entries()) {
    flags.fill(run % 2, start, start + length)
    start += length
  }
  return flags
}

function classOf(runs: string): (point: number) => boolean {
  let table: Uint8Array | undefined
  return (point) => {
    table ??= decodedRuns(runs)
    return table[point] === 1
  }
}

export const isLetterOrDigit = classOf(LETTERS)
export const isCombiningMark = classOf(MARKS)
export const isNormalizable = classOf(NORMALIZABLE)
