;; Copies lines and puts a prefix before each. This loop sees every byte that processes print, so it works on words of eight bytes.
;; It may read and write up to seven bytes beyond its areas.
(module
  (import "env" "memory" (memory 1))

  ;; How far the last call has read.
  (global $taken (mut i32) (i32.const 0))
  (export "taken" (global $taken))

  ;; Copies the lines from $from to $end, where the last newline has just been, to $to. Stops before a line if what is left might not fit
  ;; below $limit. Returns the end of what it has written.
  (func (export "prefix")
    (param $from i32) (param $end i32) (param $to i32) (param $limit i32) (param $prefix i32) (param $prefixBytes i32) (result i32)
    (local $at i32) (local $word i64) (local $newlines i64)

    (block $done
      (loop $line
        (br_if $done (i32.ge_u (local.get $from) (local.get $end)))
        (br_if $done
          (i32.gt_u
            (i32.add (i32.add (local.get $to) (local.get $prefixBytes)) (i32.sub (local.get $end) (local.get $from)))
            (local.get $limit)))

        ;; The last word of the prefix may have bytes too many, which the line overwrites.
        (local.set $at (i32.const 0))
        (loop $words
          (i64.store (i32.add (local.get $to) (local.get $at)) (i64.load (i32.add (local.get $prefix) (local.get $at))))
          (local.set $at (i32.add (local.get $at) (i32.const 8)))
          (br_if $words (i32.lt_u (local.get $at) (local.get $prefixBytes))))
        (local.set $to (i32.add (local.get $to) (local.get $prefixBytes)))

        (loop $words
          (local.set $word (i64.load (local.get $from)))
          (i64.store (local.get $to) (local.get $word))
          ;; With newlines turned into zeros, the lowest bit of (word - 0x01…) & ~word & 0x80… marks the first zero byte.
          (local.set $word (i64.xor (local.get $word) (i64.const 0x0a0a0a0a0a0a0a0a)))
          (local.set $newlines
            (i64.and
              (i64.and
                (i64.sub (local.get $word) (i64.const 0x0101010101010101))
                (i64.xor (local.get $word) (i64.const -1)))
              (i64.const 0x8080808080808080)))
          (if (i64.eqz (local.get $newlines))
            (then
              (local.set $from (i32.add (local.get $from) (i32.const 8)))
              (local.set $to (i32.add (local.get $to) (i32.const 8)))
              (br $words))))

        ;; Continue after the newline.
        (local.set $at (i32.add (i32.wrap_i64 (i64.shr_u (i64.ctz (local.get $newlines)) (i64.const 3))) (i32.const 1)))
        (local.set $from (i32.add (local.get $from) (local.get $at)))
        (local.set $to (i32.add (local.get $to) (local.get $at)))
        (br $line)))

    (global.set $taken (local.get $from))
    (local.get $to)))
