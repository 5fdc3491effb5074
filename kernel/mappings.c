// SPDX-License-Identifier: GPL-2.0
/*
 * Makes page faults rare, and keeps the host's mappings few. A page fault costs as much as four system calls,
 * and each run of pages that are adjacent in the guest's memory is one mapping of the host.
 *
 * Those mappings are only a cache of the page tables. A process whose stub reaches vm.max_map_count loses all
 * of them, and gets them back through page faults.
 */
#include <linux/mm.h>
#include <skas.h>
#include <stub-data.h>
#include <virtual_time.h>

enum {
	FAULT_AHEAD = 8 * PAGE_SIZE,
	BLOCK = 16 * PAGE_SIZE,
	SMALL_HEAP = (2 << 20) / PAGE_SIZE,
	LARGE_HEAP = (32 << 20) / PAGE_SIZE,
	SPARE_STUBS = 16,
};

/* ---- page faults ---- */

static pte_t *present_pte(struct mm_struct *mm, unsigned long address)
{
	pte_t *pte = virt_to_pte(mm, address);

	return pte && pte_present(*pte) ? pte : NULL;
}

static void fill(struct vm_area_struct *vma, unsigned long start, unsigned long size)
{
	const unsigned long end = min(vma->vm_end, start + size);

	for (start = max(vma->vm_start, start); start < end; start += PAGE_SIZE)
		if (handle_mm_fault(vma, start, FAULT_FLAG_WRITE, NULL) & VM_FAULT_ERROR)
			return;
}

static bool is_small_data(const struct vm_area_struct *vma)
{
	return (vma->vm_flags & (VM_WRITE | VM_SHARED)) == VM_WRITE && vma->vm_end - vma->vm_start <= BLOCK;
}

/* Memory is filled in blocks if it is small or large, as with huge pages, and else only in order. */
void virtual_time_prepare_fault(struct vm_area_struct *vma, unsigned long address, int is_write)
{
	struct mm_struct *mm = vma->vm_mm;
	const pte_t *previous = present_pte(mm, address - PAGE_SIZE);
	pte_t *pte = present_pte(mm, address);

	if (pte) {
		*pte = pte_mkneedsync(*pte);
		um_tlb_mark_sync(mm, address, address + PAGE_SIZE);
	}
	if (is_small_data(vma) && !is_observer())
		fill(vma, vma->vm_start, BLOCK);
	else if (!vma_is_anonymous(vma) || !(vma->vm_flags & VM_WRITE))
		return;
	else if (!pte && is_write && get_mm_counter(mm, MM_ANONPAGES) > LARGE_HEAP)
		fill(vma, round_down(address, BLOCK), BLOCK);
	else if (previous && pte_write(*previous))
		fill(vma, address, FAULT_AHEAD);
}

/* A shell writes to most of its memory after fork(), so an immediate copy is cheaper than the page faults. */
int virtual_time_copies_at_fork(void)
{
	return get_mm_counter(current->mm, MM_ANONPAGES) < SMALL_HEAP && !is_observer();
}

/* ---- stubs, which are costly to start and to end ---- */

static struct mm_id spare[SPARE_STUBS];
static unsigned int n_spare;

int virtual_time_keep_stub(const struct mm_id *id)
{
	if (n_spare == SPARE_STUBS || id->pid <= 0 || id->syscall_data_len < 0 ||
	    ((struct stub_data *)id->stack)->err)
		return false;
	spare[n_spare++] = *id;
	return true;
}

int virtual_time_reuse_stub(struct mm_id *ret)
{
	if (!n_spare)
		return false;
	*ret = spare[--n_spare];
	ret->syscall_data_len = 0;
	((struct stub_data *)ret->stack)->clock = (struct virtual_clock){};
	return true;
}
