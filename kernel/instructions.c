// SPDX-License-Identifier: GPL-2.0
/*
 * Emulates the instructions that read the real processor: RDTSC, RDTSCP, RDPID, RDRAND and RDSEED.
 *
 * Only RDTSC can be made to trap, and not in every virtual machine. So when a process maps code from an ELF
 * file, the opcode's first byte becomes HLT in its private copy of the page. The file stays as it is.
 */
#include <linux/elf.h>
#include <linux/fs.h>
#include <linux/mm.h>
#include <linux/random.h>
#include <linux/slab.h>
#include <linux/uaccess.h>
#include <virtual_time.h>

#include "../../x86/lib/inat.c"
#include "../../x86/lib/insn.c"

enum {
	ESCAPE = 0x0f,
	HLT = 0xf4,
	CONTEXT = 256,	   /* bytes that are decoded on each side of a candidate */
	PLAUSIBLE_RUN = 32 /* random bytes decode to this many usual instructions with odds of 1 in 10000 */
};

enum kind { OTHER, RDTSC, RDTSCP, RDRAND }; /* RDSEED and RDPID share the opcode of RDRAND */

/* @rest follows the first byte of an opcode. */
static enum kind kind_of(const u8 *rest)
{
	if (rest[0] == 0x31)
		return RDTSC;
	if (rest[0] == 0x01 && rest[1] == 0xf9)
		return RDTSCP;
	return rest[0] == 0xc7 && rest[1] >= 0xf0 ? RDRAND : OTHER;
}

/* ---- finding the instructions ---- */

/* Return whether a compiler would emit @insn. */
static bool is_usual(const struct insn *insn)
{
	static const u8 rare[] = { 0x06, 0x07, 0x0e, 0x16, 0x17, 0x1e, 0x1f, 0x27, 0x2f, 0x37, 0x3f,
				   0x60, 0x61, 0x6c, 0x6d, 0x6e, 0x6f, 0x82, 0x8c, 0x8e, 0x91, 0x92,
				   0x93, 0x94, 0x95, 0x96, 0x97, 0x9a, 0x9b, 0x9e, 0x9f, 0xa0, 0xa1,
				   0xa2, 0xa3, 0xa7, 0xac, 0xad, 0xaf, 0xc8, 0xca, 0xcb, 0xce, 0xcf,
				   0xd4, 0xd5, 0xd6, 0xd7, 0xe0, 0xe1, 0xe2, 0xe4, 0xe5, 0xe6, 0xe7,
				   0xea, 0xec, 0xed, 0xee, 0xef, 0xf1, 0xf5, 0xfa, 0xfb };
	const u8 opcode = insn->opcode.bytes[0], modrm = insn->modrm.bytes[0];

	if (insn->vex_prefix.nbytes)
		return true;
	return !memchr(rare, opcode, sizeof(rare)) && (opcode || modrm) && (opcode != 0xff || modrm < 0xf8);
}

/*
 * The bytes at @at may be part of another instruction, or of a table that assembly code keeps among its
 * functions. Decoding finds the true boundaries within a few instructions, wherever it begins.
 */
static bool is_opcode(const u8 *code, size_t size, size_t at)
{
	unsigned int run = 0;
	bool is_found = false;
	struct insn insn;

	for (size_t i = at - min_t(size_t, at, CONTEXT); i < size && i < at + CONTEXT;) {
		const bool is_valid =
			!insn_decode(&insn, code + i, min_t(size_t, size - i, MAX_INSN_SIZE), INSN_MODE_64);

		if (is_valid && is_usual(&insn))
			run++;
		else if (is_found)
			return false;
		else
			run = 0;
		is_found |= run && !insn.vex_prefix.nbytes && i + insn_offset_opcode(&insn) == at;
		if (is_found ? run >= PLAUSIBLE_RUN : i > at)
			return is_found;
		i += is_valid ? insn.length : 1;
	}
	return is_found;
}

struct scanned_file {
	struct list_head list;
	struct super_block *sb;
	u64 ino;
	struct timespec64 mtime;
	loff_t size;
	size_t n;
	loff_t *offsets;
};

static bool read_at(struct file *file, void *buf, size_t len, loff_t offset)
{
	return kernel_read(file, buf, len, &offset) == len;
}

static void scan_section(struct file *file, const Elf64_Shdr *section, struct scanned_file *ret)
{
	const size_t size = section->sh_size;
	u8 *code __free(kvfree) = size <= ret->size ? kvzalloc(size + 2, GFP_KERNEL) : NULL;

	if (!code || !read_at(file, code, size, section->sh_offset))
		return;
	for (size_t i = 0; i < size; i++) {
		if (code[i] != ESCAPE || kind_of(code + i + 1) == OTHER || !is_opcode(code, size, i))
			continue;
		ret->offsets =
			krealloc(ret->offsets, (ret->n + 1) * sizeof(loff_t), GFP_KERNEL | __GFP_NOFAIL);
		ret->offsets[ret->n++] = section->sh_offset + i;
	}
}

static void scan(struct file *file, struct scanned_file *ret)
{
	Elf64_Shdr section;
	Elf64_Ehdr header;

	if (!read_at(file, &header, sizeof(header), 0) || memcmp(header.e_ident, ELFMAG, SELFMAG))
		return;
	for (unsigned int i = 0; i < header.e_shnum; i++)
		if (read_at(file, &section, sizeof(section), header.e_shoff + i * sizeof(section)) &&
		    section.sh_type == SHT_PROGBITS && section.sh_flags & SHF_EXECINSTR)
			scan_section(file, &section, ret);
}

static const struct scanned_file *scan_once(struct file *file)
{
	static LIST_HEAD(scanned);
	/* Containers share the files of an image, although each has its own overlay. */
	const struct inode *inode = d_real_inode(file->f_path.dentry);
	const struct timespec64 mtime = inode_get_mtime(inode);
	struct scanned_file *s;

	list_for_each_entry(s, &scanned, list) if (s->sb == inode->i_sb && s->ino == inode->i_ino &&
						   s->size == inode->i_size &&
						   timespec64_equal(&s->mtime, &mtime)) return s;
	s = kmalloc(sizeof(*s), GFP_KERNEL | __GFP_NOFAIL);
	*s = (struct scanned_file){
		.sb = inode->i_sb, .ino = inode->i_ino, .mtime = mtime, .size = inode->i_size
	};
	scan(file, s);
	list_add(&s->list, &scanned);
	return s;
}

void virtual_time_rewrite(struct file *file, unsigned long addr, unsigned long len, unsigned long offset)
{
	const struct scanned_file *s = scan_once(file);

	for (size_t i = 0; i < s->n; i++)
		if (s->offsets[i] - offset < len)
			access_process_vm(current, addr + s->offsets[i] - offset, &(u8){ HLT }, 1,
					  FOLL_FORCE | FOLL_WRITE);
}

/* ---- executing them ---- */

static void set_register(struct uml_pt_regs *regs, unsigned int number, u64 value, u64 written, u64 kept)
{
	static const int slots[] = { HOST_AX,  HOST_CX,	 HOST_DX,  HOST_BX, HOST_SP,  HOST_BP,
				     HOST_SI,  HOST_DI,	 HOST_R8,  HOST_R9, HOST_R10, HOST_R11,
				     HOST_R12, HOST_R13, HOST_R14, HOST_R15 };

	regs->gp[slots[number]] = (regs->gp[slots[number]] & kept) | (value & written);
}

/* Return whether the instruction that has faulted was a rewritten one. */
int virtual_time_emulate(struct uml_pt_regs *regs)
{
	enum { ARITHMETIC_FLAGS = 0x8d5, CARRY = 1, REX_W = 8, REX_B = 1 };
	u8 code[6] = {}, *at = code;

	if (copy_from_user(code, (void __user *)UPT_IP(regs), sizeof(code)) == sizeof(code))
		return false;
	const u8 prefix = *at == 0x66 || *at == 0xf3 ? *at++ : 0;
	const u8 rex = (*at & 0xf0) == 0x40 ? *at++ : 0;
	const enum kind kind = *at == HLT ? kind_of(at + 1) : OTHER;
	const unsigned int target = (at[2] & 7) | (rex & REX_B) << 3;

	if (kind == OTHER)
		return false;
	if (!virtual_time_charge(-1))
		return true;
	UPT_IP(regs) += at - code + (kind == RDTSC ? 2 : 3);
	if (kind != RDRAND) {
		UPT_AX(regs) = lower_32_bits(ktime_get_ns());
		UPT_DX(regs) = upper_32_bits(ktime_get_ns());
		UPT_CX(regs) = kind == RDTSCP ? 0 : UPT_CX(regs);
	} else if (prefix == 0xf3) {
		set_register(regs, target, 0, 0, 0);
	} else {
		const u64 written = rex & REX_W ? U64_MAX : prefix ? U16_MAX : U32_MAX;

		virtual_time_draw_for_request(0);
		set_register(regs, target, get_random_u64(), written, written == U16_MAX ? ~written : 0);
		UPT_EFLAGS(regs) = (UPT_EFLAGS(regs) & ~ARITHMETIC_FLAGS) | CARRY;
	}
	return true;
}
