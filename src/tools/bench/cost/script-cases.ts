/** Worst-case scripts for CPU time or memory within the limits. Most run until the cost meter aborts them. */
export const SCRIPT_CASES: readonly { name: string; script: string }[] = [
  {
    name: 'a script that calls INCR for ever',
    script: "while true do redis.call('incr', 'k') end",
  },
  {
    name: 'a script that fills its memory with tables, then calls functions for ever',
    script: `
      local t = {} for i = 1, 200000 do t[i] = {[i + 0.5] = i} end
      while true do for _, v in ipairs(t) do next(v) end end`,
  },
  {
    name: 'a script that fills its memory with compiled code',
    script: `
      local s, t = ('a=a' .. ('+a'):rep(150) .. ';'):rep(10), {}
      while true do t[#t + 1] = loadstring(s) end`,
  },
  {
    name: 'a script that returns 60 MiB while it holds 60 more',
    script: `
      local t = {} for i = 1, 120 do t[i] = ('x'):rep(2 ^ 20) t[i]:byte(1) end
      return {unpack(t, 1, 60)}`,
  },
]
