// orders produce RATE: sends RATE orders a second, and prints how many the workers have confirmed.
// orders work: confirms orders. The workers are one queue group, so each order goes to one of them.
#include <nats/nats.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static volatile sig_atomic_t stopping;

static void Stop(int number) { stopping = number; }

static void Check(natsStatus status, const char* what) {
  if (status == NATS_OK) return;
  fprintf(stderr, "%s: %s\n", what, natsStatus_GetText(status));
  exit(1);
}

static void Confirm(natsConnection* bus, natsSubscription* subscription, natsMsg* order, void* unused) {
  (void)subscription, (void)unused;
  natsConnection_Publish(bus, "orders.done", natsMsg_GetData(order), natsMsg_GetDataLength(order));
  natsMsg_Destroy(order);
}

static void Work(natsConnection* bus) {
  natsSubscription* orders = NULL;
  Check(natsConnection_QueueSubscribe(&orders, bus, "orders.new", "workers", Confirm, NULL), "subscribe");
  while (!stopping) nats_Sleep(100);
  // Orders that have arrived are finished, and new ones go to the other workers.
  if (natsSubscription_Drain(orders) == NATS_OK) natsSubscription_WaitForDrainCompletion(orders, 5000);
}

static void Produce(natsConnection* bus, long long rate) {
  natsSubscription* confirmations = NULL;
  Check(natsConnection_SubscribeSync(&confirmations, bus, "orders.done"), "subscribe");
  long long sent = 0, done = 0, printed_s = 0;
  for (const int64_t began_ms = nats_Now(); !stopping; nats_Sleep(10)) {
    const long long elapsed_ms = nats_Now() - began_ms;
    for (char text[32]; sent < elapsed_ms * rate / 1000; ++sent) {
      snprintf(text, sizeof text, "order %lld", sent);
      natsConnection_PublishString(bus, "orders.new", text);
    }
    for (natsMsg* answer; natsSubscription_NextMsg(&answer, confirmations, 0) == NATS_OK; ++done)
      natsMsg_Destroy(answer);
    if (elapsed_ms / 1000 == printed_s) continue;
    printed_s = elapsed_ms / 1000;
    printf("%lld sent, %lld confirmed\n", sent, done);
    fflush(stdout);
  }
}

int main(int argc, char** argv) {
  const int produces = argc == 3 && strcmp(argv[1], "produce") == 0;
  if (getenv("NATS_URL") == NULL || (!produces && (argc != 2 || strcmp(argv[1], "work") != 0))) {
    fprintf(stderr, "usage: NATS_URL=... orders produce RATE | work\n");
    return 2;
  }
  signal(SIGTERM, Stop);
  signal(SIGPIPE, SIG_IGN);
  natsOptions* options = NULL;
  natsConnection* bus = NULL;
  Check(natsOptions_Create(&options), "options");
  Check(natsOptions_SetURL(options, getenv("NATS_URL")), "NATS_URL");
  Check(natsOptions_SetMaxReconnect(options, -1), "options");  // the default gives up after two minutes
  Check(natsConnection_Connect(&bus, options), "connect");
  if (produces) {
    Produce(bus, atoll(argv[2]));
  } else {
    Work(bus);
  }
  natsConnection_Close(bus);
  return 0;
}
