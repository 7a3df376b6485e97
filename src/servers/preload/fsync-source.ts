/**
 * C source code of a library that intercepts a server's fsync calls. It can delay each call, and it records how many
 * bytes of each file are safely on disk.
 *
 * The library reads the file size before the sync, because later writes may not reach the disk.
 * It uses no mutex, because a killed server would leave the mutex locked.
 */
export const fsyncFileVariable = 'LOCKBENCH_FSYNC_FILE';

/** Maximum number of files that can be recorded for one server, including deleted files. */
export const fsyncSlots = 256;

export const fsyncShimSource = `
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#ifndef __LP64__
#error "written for 64 bits"
#endif

struct slot { uint64_t inode, device, size, synced_at_ns; };
struct table { uint64_t pid, overflow, delay_ms, delayed; struct slot slots[${fsyncSlots}]; };

static struct table *table;

__attribute__((constructor)) static void map_table(void) {
  const char *path = getenv("${fsyncFileVariable}");
  int fd = path == NULL ? -1 : open(path, O_RDWR | O_CLOEXEC);
  if (fd < 0) return;
  struct table *found = mmap(NULL, sizeof(struct table), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  close(fd);
  if (found == MAP_FAILED) return;
  __atomic_store_n(&found->pid, (uint64_t)getpid(), __ATOMIC_RELAXED);
  table = found;
}

/* Returns the slot of a file, or takes a free one. Slots are never freed. */
static struct slot *slot_of(uint64_t device, uint64_t inode) {
  for (int i = 0; i < ${fsyncSlots}; i += 1) {
    struct slot *slot = &table->slots[i];
    uint64_t owner = 0;
    if (__atomic_compare_exchange_n(&slot->inode, &owner, inode, 0, __ATOMIC_ACQ_REL, __ATOMIC_ACQUIRE)) {
      __atomic_store_n(&slot->device, device, __ATOMIC_RELEASE);
      return slot;
    }
    uint64_t where = __atomic_load_n(&slot->device, __ATOMIC_ACQUIRE);
    if (owner == inode && (where == device || where == 0)) return slot;
  }
  __atomic_fetch_add(&table->overflow, 1, __ATOMIC_RELAXED);
  return NULL;
}

/* Sleeps for 1 ms at a time, so that the sync continues soon after the delay is removed. */
static void wait_for_slow_disk(void) {
  struct timespec ms = { 0, 1000000 };
  if (__atomic_load_n(&table->delay_ms, __ATOMIC_RELAXED) == 0) return;
  __atomic_fetch_add(&table->delayed, 1, __ATOMIC_RELAXED);
  for (uint64_t waited = 0; waited < __atomic_load_n(&table->delay_ms, __ATOMIC_RELAXED); waited += 1)
    nanosleep(&ms, NULL);
}

static int synced(long call, int fd) {
  struct stat before;
  struct timespec at;
  int known = table != NULL && fstat(fd, &before) == 0 && S_ISREG(before.st_mode);
  if (known) wait_for_slow_disk();
  int failed = (int)syscall(call, fd);
  if (failed != 0 || !known) return failed;
  struct slot *slot = slot_of(before.st_dev, before.st_ino);
  if (slot == NULL) return failed;
  /* A system call, because the clock shim may have replaced clock_gettime. */
  syscall(SYS_clock_gettime, CLOCK_REALTIME, &at);
  __atomic_store_n(&slot->size, (uint64_t)before.st_size, __ATOMIC_RELAXED);
  __atomic_store_n(&slot->synced_at_ns, (uint64_t)at.tv_sec * 1000000000 + at.tv_nsec, __ATOMIC_RELEASE);
  return failed;
}

int fsync(int fd) { return synced(SYS_fsync, fd); }

int fdatasync(int fd) { return synced(SYS_fdatasync, fd); }
`;
