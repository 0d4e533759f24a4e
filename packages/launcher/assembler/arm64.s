// The launcher for ARM64. `launcher FILE` maps a plan and runs its steps; ../README.md has the format.
// ../src/executable.ts contains the assembled code, and ../test/executable.test.ts compares the two.
	.set	BASE, 0x10000000
	.text
	mov	x0, #-100		// openat(AT_FDCWD, argv[1], O_RDONLY)
	ldr	x1, [sp, #16]
	mov	x2, #0
	mov	x8, #56
	svc	#0
	mov	x4, x0
	mov	x1, #0			// lseek(fd, 0, SEEK_END)
	mov	x2, #2
	mov	x8, #62
	svc	#0
	mov	x1, x0			// mmap(BASE, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_FIXED, fd, 0)
	mov	x19, #BASE
	mov	x0, x19
	mov	x2, #3
	mov	x3, #0x12
	mov	x5, #0
	mov	x8, #222
	svc	#0
	cmp	x0, x19			// This also fails if one of the calls before it did.
	b.ne	unreadable
	ldr	w19, [x19]		// x19 is the current step.
	mov	x0, x4			// close(fd)
	mov	x8, #57
	svc	#0
step:
	ldp	w0, w1, [x19, #4]
	ldp	w2, w3, [x19, #12]
	ldp	w4, w5, [x19, #20]
	ldr	x0, [x0]
	ldr	x1, [x1]
	ldr	x2, [x2]
	ldr	x3, [x3]
	ldr	x4, [x4]
	ldr	x5, [x5]
	ldr	w8, [x19]
	tbnz	w8, #31, arithmetic
	svc	#0
result:
	ldp	w9, w10, [x19, #28]
	ldp	w11, w12, [x19, #36]
	str	x0, [x9]
	cmp	x0, #0
	csel	w19, w10, w11, lt
	csel	w19, w12, w19, gt
	b	step
arithmetic:
	cmn	w8, #2
	b.gt	sum
	b.eq	product
	cmn	w8, #3
	b.eq	quotient
	and	x0, x0, x1
	b	result
sum:
	add	x0, x0, x1
	b	result
product:
	mul	x0, x0, x1
	b	result
quotient:
	udiv	x0, x0, x1
	b	result
unreadable:
	mov	x0, #127		// exit_group(127)
	mov	x8, #94
	svc	#0
