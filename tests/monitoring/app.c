// app PORT: the C application of exporters_test.py. It serves /metrics, takes and releases a lock
// for /lock, and lets a lease run out for /lose.

#define _POSIX_C_SOURCE 200809L  // NOLINT: POSIX chooses the name

#include <arpa/inet.h>
#include <redlock/redlock_c.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void require(int is_true, const char* what) {
  if (is_true) return;
  (void)fprintf(stderr, "app.c: cannot %s\n", what);
  abort();
}

static void lock(redlock_manager* locks, int loses) {
  redlock_options* options = NULL;
  redlock_lease* lease = NULL;
  require(redlock_options_new(&options, NULL) == REDLOCK_OK, "make options");
  redlock_options_set_int(options, "wait_ms", -1, NULL);
  redlock_options_set_int(options, "renew_every_ms", 0, NULL);
  redlock_options_set_int(options, "ttl_ms", loses ? 2000 : 30000, NULL);
  require(redlock_acquire(locks, "c", 1, options, NULL, &lease, NULL) == REDLOCK_OK, "acquire");
  while (loses && redlock_lease_held(lease)) sleep(1);
  redlock_lease_free(lease);
  redlock_options_free(options);
}

static void serve(redlock_manager* locks, int client) {
  require(client >= 0, "accept");
  FILE* const request = fdopen(client, "r");
  require(request != NULL, "read the request");
  char* text = NULL;
  char line[1024];
  while (fgets(line, sizeof line, request) != NULL && line[0] != '\r') {
    if (strstr(line, "GET /lock ") == line) lock(locks, 0);
    if (strstr(line, "GET /lose ") == line) lock(locks, 1);
    if (strstr(line, "GET /metrics ") == line) {
      require(redlock_manager_metrics(locks, &text, NULL) == REDLOCK_OK, "read the metrics");
    }
  }
  dprintf(client, "HTTP/1.0 200 OK\r\nContent-Type: text/plain; version=0.0.4\r\n\r\n%s",
          text != NULL ? text : "");
  redlock_free(text);
  (void)fclose(request);
}

int main(int argc, char** argv) {
  redlock_manager* locks = NULL;
  require(argc == 2 && redlock_manager_new(NULL, &locks, NULL) == REDLOCK_OK, "start");
  (void)signal(SIGPIPE, SIG_IGN);
  const struct sockaddr_in address = {.sin_family = AF_INET,
                                      .sin_port = htons((uint16_t)strtol(argv[1], NULL, 10)),
                                      .sin_addr = {htonl(INADDR_LOOPBACK)}};
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  require(listener >= 0, "make a socket");
  require(bind(listener, (const struct sockaddr*)&address, sizeof address) == 0, "bind");
  require(listen(listener, 16) == 0, "listen");
  for (;;) serve(locks, accept(listener, NULL, NULL));
}
