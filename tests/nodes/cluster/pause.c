// The first process of each pod. It keeps the namespaces of the pod until it is told to end.
#include <signal.h>
#include <unistd.h>

static void end(int signal_number) { _exit(0); }

int main(int arguments, char **words) {
  // The readiness probe of an anchor asks for the version.
  if (arguments > 1) return 0;
  signal(SIGTERM, end);
  signal(SIGINT, end);
  signal(SIGCHLD, SIG_IGN);
  for (;;) pause();
}
