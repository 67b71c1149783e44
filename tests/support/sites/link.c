// Forwards packets between TUN devices in two network namespaces, with a rate, a delay and random loss. It has the model
// of bench/src/link.rs, and works on kernels without netem. link.mjs compiles and controls it.
//
//   link DEVICE NAMESPACE_FILE NAMESPACE_FILE
//
// Each line "MBIT RTT_MS LOSS" on stdin sets the link's parameters. The response is a line with each direction's
// `sent_bytes` and `data_bytes`, first for the direction from the first namespace. It exits at the end of stdin.

#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

enum {
  MTU = 1500,
  // Acknowledgements and heartbeats are smaller than this.
  DATA_PACKET_BYTES = 1000,
  // The packets that one direction can hold. The buffer and the wire of 500 Mbit/s and 200 ms need 12,500 full ones.
  SLOTS = 1 << 16,
  // The packets that are read in a row before those that are due are delivered.
  BATCH = 64,
  // Waking up for each packet would take a core from the programs that are measured.
  TICK_NS = 250000,
  SECOND_NS = 1000000000,
};

struct packet {
  int64_t due_ns;
  int length;
  char bytes[MTU];
};

struct direction {
  int from, to;
  struct packet queue[SLOTS];
  uint64_t first, end;
  // When the bottleneck has sent all packets in its buffer.
  int64_t free_ns;
  // All bytes that entered the link, with their IP headers; and the bytes of the large packets that arrived.
  uint64_t sent_bytes, data_bytes;
};

static struct direction directions[2];
static double mbit = 1000, rtt_ms = 1, loss;

static void check(int is_ok, const char *action) {
  if (is_ok) return;
  perror(action);
  exit(1);
}

static int64_t now_ns(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return (int64_t)now.tv_sec * SECOND_NS + now.tv_nsec;
}

static int create_device(const char *name, const char *namespace_file) {
  check(setns(open(namespace_file, O_RDONLY), CLONE_NEWNET) == 0, namespace_file);
  int device = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
  check(device >= 0, "/dev/net/tun");

  struct ifreq request = {.ifr_flags = IFF_TUN | IFF_NO_PI};
  snprintf(request.ifr_name, sizeof request.ifr_name, "%s", name);
  check(ioctl(device, TUNSETIFF, &request) == 0, "TUNSETIFF");
  return device;
}

// Queues the waiting packets, and returns their number.
static int admit(struct direction *direction) {
  int count = 0;
  for (; count < BATCH; count++) {
    struct packet *packet = &direction->queue[direction->end % SLOTS];
    packet->length = read(direction->from, packet->bytes, MTU);
    if (packet->length <= 0) break;
    direction->sent_bytes += packet->length;

    int64_t now = now_ns();
    if (direction->free_ns < now) direction->free_ns = now;
    // The buffer holds one bandwidth-delay product.
    int is_full = direction->free_ns - now > rtt_ms * 1e6 || direction->end - direction->first == SLOTS - 1;
    if (is_full) continue;

    direction->free_ns += packet->length * 8000 / mbit;
    packet->due_ns = direction->free_ns + rtt_ms * 1e6 / 2;
    if (drand48() >= loss) direction->end++;
  }
  return count;
}

static void deliver(struct direction *direction) {
  for (int64_t now = now_ns(); direction->first < direction->end; direction->first++) {
    struct packet *packet = &direction->queue[direction->first % SLOTS];
    if (packet->due_ns > now) return;
    // A device that is down drops the packet.
    if (write(direction->to, packet->bytes, packet->length) >= DATA_PACKET_BYTES) direction->data_bytes += packet->length;
  }
}

static void respond(void) {
  char line[100];
  if (!fgets(line, sizeof line, stdin)) exit(0);
  check(sscanf(line, "%lf %lf %lf", &mbit, &rtt_ms, &loss) == 3, "invalid parameters");

  for (int side = 0; side < 2; side++)
    printf("%ju %ju ", (uintmax_t)directions[side].sent_bytes, (uintmax_t)directions[side].data_bytes);
  printf("\n");
  fflush(stdout);
}

int main(int count, char **words) {
  check(count == 4, "usage: link DEVICE NAMESPACE_FILE NAMESPACE_FILE");
  for (int side = 0; side < 2; side++)
    directions[side].from = directions[1 - side].to = create_device(words[1], words[2 + side]);
  // A buffer could hide a line from ppoll.
  setvbuf(stdin, NULL, _IONBF, 0);

  for (;;) {
    int is_behind = 0;
    int64_t wait_ns = SECOND_NS / 2;
    for (struct direction *direction = directions; direction < directions + 2; direction++) {
      is_behind |= admit(direction) == BATCH;
      deliver(direction);
      int64_t due_in_ns = direction->queue[direction->first % SLOTS].due_ns - now_ns();
      if (direction->first < direction->end && due_in_ns < wait_ns) wait_ns = due_in_ns;
    }

    // If a packet is due within a tick, new packets wait for that tick too.
    int is_busy = wait_ns < TICK_NS;
    struct timespec timeout = {.tv_nsec = is_behind ? 0 : is_busy ? TICK_NS : wait_ns};
    struct pollfd files[] = {{STDIN_FILENO, POLLIN, 0}, {directions[0].from, POLLIN, 0}, {directions[1].from, POLLIN, 0}};
    ppoll(files, is_busy ? 1 : 3, &timeout, NULL);
    if (files[0].revents) respond();
  }
}
