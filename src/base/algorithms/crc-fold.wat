;; Shortens a message without changing its CRC-32C, by the Chorba method (arXiv:2412.16398): see crc-fold.ts.
(module
  (import "env" "memory" (memory 1))

  ;; Takes 16 bytes at a time from $at to $end, and XORs the bytes at five distances before them into those from $into on. An offset can
  ;; only point forwards, so they count from the furthest. They are then the exponents of x^209 + x^144 + x^54 + x^39 + x^14 + 1.
  (func $gather (param $at i32) (param $end i32) (param $into i32)
    (local $far i32)
    (loop $next
      (local.set $far (i32.sub (local.get $at) (i32.const 209)))
      (v128.store (local.get $into)
        (v128.load (local.get $into))
        (v128.xor (v128.load offset=0 (local.get $far)))
        (v128.xor (v128.load offset=14 (local.get $far)))
        (v128.xor (v128.load offset=39 (local.get $far)))
        (v128.xor (v128.load offset=54 (local.get $far)))
        (v128.xor (v128.load offset=144 (local.get $far))))
      (local.set $into (i32.add (local.get $into) (i32.const 16)))
      (local.set $at (i32.add (local.get $at) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; Folds the message from $start to $end, which must be a multiple of 16, into the 224 bytes from $end on. $register is the state of the
  ;; CRC before the message. Overwrites the message, and the 224 bytes before it.
  (func (export "fold") (param $start i32) (param $end i32) (param $register i32)
    (local $aligned i32) (local $rest i32)
    (local.set $aligned (i32.and (local.get $start) (i32.const -16)))
    (local.set $rest (i32.sub (local.get $end) (i32.const 224)))
    (i32.store (local.get $start) (i32.xor (i32.load (local.get $start)) (local.get $register)))
    (memory.fill (i32.sub (local.get $start) (i32.const 224)) (i32.const 0) (i32.const 224))
    ;; The rest gets the bytes before it, but passes on none of its own. So it moves aside, and leaves zeros.
    (memory.copy (local.get $end) (local.get $rest) (i32.const 224))
    (memory.fill (local.get $rest) (i32.const 0) (i32.const 224))
    (call $gather (local.get $aligned) (local.get $rest) (local.get $aligned))
    (call $gather (local.get $rest) (local.get $end) (local.get $end))))
