// The first process of each pod. It keeps the namespaces of the pod until it is told to end.
#include <signal.h>
#include <unistd.h>

static void end(int signal_number) { _exit(0); }

int main(void) {
  signal(SIGTERM, end);
  signal(SIGINT, end);
  signal(SIGCHLD, SIG_IGN);
  for (;;) pause();
}
