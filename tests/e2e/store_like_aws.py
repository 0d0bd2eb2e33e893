"""What AWS demands of temporary keys and of a bucket with a default Object Lock, in front of SeaweedFS, which demands neither.

botocore judges each signature. A request that passes is signed anew with the keys of SeaweedFS.
"""

import base64
import hashlib
import re

import botocore.auth
import botocore.awsrequest
import botocore.credentials

import weed
from store_relay import Answer

TEMPORARY = ("ASIAEXAMPLE", "the/temporary+secret")
STORE_KEYS = botocore.credentials.Credentials(*weed.KEYS.values())


def refusal(status: int, code: str) -> Answer:
    return Answer(status, f"<Error><Code>{code}</Code><Message>{code}</Message></Error>".encode())


def signed_for_store(method: str, url: str, body: bytes, more: dict[str, str] | None = None) -> dict[str, str]:
    """The headers of a request that SeaweedFS takes."""
    checksum = {"Content-MD5": base64.b64encode(hashlib.md5(body).digest()).decode()} if method == "PUT" else {}
    request = botocore.awsrequest.AWSRequest(method, url, data=body, headers={**checksum, **(more or {})})
    botocore.auth.S3SigV4Auth(STORE_KEYS, "s3", "us-east-1").add_auth(request)
    return dict(request.headers.items())


class Gate:
    """For Relay. It takes only the newest token."""

    def __init__(self, store_url: str) -> None:
        self.store_url = store_url
        self.tokens: list[str] = []
        self.passed: list[str] = []  # methods and targets
        self.renew()

    def renew(self) -> None:
        """As long as those of AWS, and with their characters."""
        self.tokens.append(base64.b64encode(hashlib.shake_128(bytes(len(self.tokens))).digest(1000)).decode())

    def keys_text(self, endpoint: str) -> str:
        return (f"[default]\naws_access_key_id = {TEMPORARY[0]}\naws_secret_access_key = {TEMPORARY[1]}\n"
                f"aws_session_token = {self.tokens[-1]}\nendpoint_url = {endpoint}\n")

    def __call__(self, method: str, target: str, headers: dict[str, str], body: bytes) -> Answer | dict[str, str]:
        token = headers.get("x-amz-security-token")
        if token not in self.tokens:
            return refusal(403, "InvalidAccessKeyId")
        if token != self.tokens[-1]:
            return refusal(400, "ExpiredToken")
        names, signature = re.findall(r"SignedHeaders=([^,]+), ?Signature=(\w+)", headers["authorization"])[0]
        signed = {name: headers[name] for name in names.split(";")}
        if any(name.startswith("x-amz-") and name not in signed for name in headers):
            return refusal(403, "AccessDenied")
        request = botocore.awsrequest.AWSRequest(method, f"http://{headers['host']}{target}", headers=signed)
        request.context["timestamp"] = headers["x-amz-date"]
        signer = botocore.auth.S3SigV4Auth(botocore.credentials.Credentials(*TEMPORARY), "s3", "us-east-1")
        if signer.signature(signer.string_to_sign(request, signer.canonical_request(request)), request) != signature:
            return refusal(403, "SignatureDoesNotMatch")
        if headers["x-amz-content-sha256"] != hashlib.sha256(body).hexdigest():
            return refusal(400, "XAmzContentSHA256Mismatch")
        if method == "PUT" and "content-md5" not in headers:
            return refusal(400, "InvalidRequest")
        if method == "PUT" and base64.b64decode(headers["content-md5"], validate=True) != hashlib.md5(body).digest():
            return refusal(400, "BadDigest")
        self.passed.append(f"{method} {target}")
        kept = {name: headers[name] for name in ("range", "content-type") if name in headers}
        return signed_for_store(method, self.store_url + target, body, kept)
