"""A gRPC server and its client, on Debian's python3-grpcio. Messages are plain bytes.

    greeter.py                         serves at $HOST:$PORT
    greeter.py ADDRESS HOST [CA_FILE]  makes each kind of call, and prints what came back as JSON
"""

import concurrent.futures
import json
import os
import queue
import sys

import grpc


def greet(request, context):
    context.set_trailing_metadata([("served-by", os.environ["HOMEOSTAT_REPLICA"])])
    return b"hello " + request


def refuse(_, context):
    context.abort(grpc.StatusCode.NOT_FOUND, "no such thing")


def serve():
    server = grpc.server(concurrent.futures.ThreadPoolExecutor(8))
    server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("test.Greeter", {
        "Greet": grpc.unary_unary_rpc_method_handler(greet),
        "Refuse": grpc.unary_unary_rpc_method_handler(refuse),
        "Count": grpc.unary_stream_rpc_method_handler(lambda request, _: (b"x" * 50_000 for _ in range(int(request)))),
        "Talk": grpc.stream_stream_rpc_method_handler(lambda requests, _: (word.upper() for word in requests))})])
    server.add_insecure_port(f"{os.environ['HOST']}:{os.environ['PORT']}")
    server.start()
    server.wait_for_termination()


def talk(channel):
    """Each word is sent only after the answer to the one before."""
    words, heard = queue.Queue(), []
    answers = channel.stream_stream("/test.Greeter/Talk")(iter(words.get, None), timeout=30)
    for word in (b"a", b"b", b"c"):
        words.put(word)
        heard.append(next(answers).decode())
    words.put(None)
    return heard + list(answers)


def call(address, host, trusted=None):
    options = [("grpc.default_authority", host), ("grpc.ssl_target_name_override", host), ("grpc.enable_http_proxy", 0)]
    if trusted:
        with open(trusted, "rb") as file:
            channel = grpc.secure_channel(address, grpc.ssl_channel_credentials(file.read()), options)
    else:
        channel = grpc.insecure_channel(address, options)
    answer, made = channel.unary_unary("/test.Greeter/Greet").with_call(b"you", timeout=30)
    refused = channel.unary_unary("/test.Greeter/Refuse").future(b"", timeout=30)
    print(json.dumps({"greeting": answer.decode(), "trailer": dict(made.trailing_metadata())["served-by"],
                      "refusal": [refused.code().name, refused.details()], "talk": talk(channel),
                      "bytes": sum(map(len, channel.unary_stream("/test.Greeter/Count")(b"40", timeout=30)))}))


if __name__ == "__main__":
    call(*sys.argv[1:]) if sys.argv[1:] else serve()
