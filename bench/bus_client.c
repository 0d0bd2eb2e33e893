// The client of bench/bus.py, on libnats.
//   bus_client rate SEND_URL RECEIVE_URL COUNT: prints messages a second from the first sent to the last received.
//   bus_client round SEND_URL RECEIVE_URL COUNT: prints the mean time of a request with its reply, in microseconds.
#include <nats/nats.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { kBytes = 128, kWindow = 100000 };  // at most so many messages are on their way, so none is dropped

static atomic_long received;

static void Check(natsStatus status) {
  if (status == NATS_OK) return;
  fprintf(stderr, "bus_client: %s\n", natsStatus_GetText(status));
  exit(1);
}

static void Take(natsConnection* connection, natsSubscription* subscription, natsMsg* message, void* unused) {
  (void)subscription, (void)unused;
  if (natsMsg_GetReply(message) != NULL) natsConnection_Publish(connection, natsMsg_GetReply(message), "", 0);
  ++received;
  natsMsg_Destroy(message);
}

static natsConnection* Connect(const char* url, bool at_once) {
  natsOptions* options = NULL;
  natsConnection* connection = NULL;
  Check(natsOptions_Create(&options));
  Check(natsOptions_SetURL(options, url));
  Check(natsOptions_SetSendAsap(options, at_once));
  Check(natsConnection_Connect(&connection, options));
  return connection;
}

static void AwaitReceived(long count) {
  for (const int64_t end_ms = nats_Now() + 20000; received < count; nats_Sleep(1)) {
    if (nats_Now() > end_ms) Check(NATS_TIMEOUT);
  }
}

int main(int argc, char** argv) {
  if (argc != 5) return 2;
  const bool rounds = strcmp(argv[1], "round") == 0;
  const long count = atol(argv[4]);
  natsConnection *sender = Connect(argv[2], rounds), *receiver = Connect(argv[3], rounds);
  natsSubscription* subscription = NULL;
  Check(natsConnection_Subscribe(&subscription, receiver, "bench", Take, NULL));
  Check(natsSubscription_SetPendingLimits(subscription, -1, -1));
  Check(natsConnection_Flush(receiver));
  nats_Sleep(300);  // the other server learns of the subscription
  const char payload[kBytes] = {0};
  const int64_t began_ns = nats_NowInNanoSeconds();
  for (long sent = 0; sent < count; ++sent) {
    natsMsg* reply = NULL;
    Check(rounds ? natsConnection_Request(&reply, sender, "bench", payload, kBytes, 5000)
                 : natsConnection_Publish(sender, "bench", payload, kBytes));
    natsMsg_Destroy(reply);
    if (sent % 1024 == 0) AwaitReceived(sent - kWindow);
  }
  AwaitReceived(count);
  const double seconds = (double)(nats_NowInNanoSeconds() - began_ns) / 1e9;
  printf("%.0f\n", rounds ? seconds * 1e6 / (double)count : (double)count / seconds);
  return 0;
}
