# The launcher for x86-64. `launcher FILE` maps a plan and runs its steps; ../README.md has the format.
# ../src/executable.ts contains the assembled code, and ../test/executable.test.ts compares the two.
	.intel_syntax noprefix
	.set	BASE, 0x10000000
	.text
	mov	rdi, [rsp + 16]		# open(argv[1], O_RDONLY)
	xor	esi, esi
	mov	eax, 2
	syscall
	mov	r8, rax
	mov	rdi, rax		# lseek(fd, 0, SEEK_END)
	mov	edx, 2
	mov	eax, 8
	syscall
	mov	edi, BASE		# mmap(BASE, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_FIXED, fd, 0)
	mov	rsi, rax
	mov	edx, 3
	mov	r10d, 0x12
	xor	r9d, r9d
	mov	eax, 9
	syscall
	cmp	rax, rdi		# This also fails if one of the calls before it did.
	jne	unreadable
	mov	ebx, [rdi]		# rbx is the current step.
	mov	rdi, r8			# close(fd)
	mov	eax, 3
	syscall
step:
	mov	edi, [rbx + 4]
	mov	rdi, [rdi]
	mov	esi, [rbx + 8]
	mov	rsi, [rsi]
	mov	edx, [rbx + 12]
	mov	rdx, [rdx]
	mov	r10d, [rbx + 16]
	mov	r10, [r10]
	mov	r8d, [rbx + 20]
	mov	r8, [r8]
	mov	r9d, [rbx + 24]
	mov	r9, [r9]
	mov	eax, [rbx]
	test	eax, eax
	js	arithmetic
	syscall
result:
	mov	ecx, [rbx + 28]
	mov	[rcx], rax
	test	rax, rax
	mov	ecx, [rbx + 36]
	cmovs	ecx, [rbx + 32]
	cmovg	ecx, [rbx + 40]
	mov	ebx, ecx
	jmp	step
arithmetic:
	mov	ecx, eax
	mov	rax, rdi
	cmp	ecx, -2
	jg	sum
	je	product
	cmp	ecx, -3
	je	quotient
	and	rax, rsi
	jmp	result
sum:
	add	rax, rsi
	jmp	result
product:
	imul	rax, rsi
	jmp	result
quotient:
	xor	edx, edx
	div	rsi
	jmp	result
unreadable:
	mov	edi, 127		# exit_group(127)
	mov	eax, 231
	syscall
