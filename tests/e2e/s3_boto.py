"""What boto3 sees of the S3 door. test_s3.py runs one test at a time with Debian's Python: s3_boto.py Boto.test_NAME.

S3_ENDPOINT, and AWS_ACCESS_KEY_ID with its secret, come from the environment. S3_OTHER is the door of a second box.
"""

import base64
import concurrent.futures
import datetime
import hashlib
import io
import os
import re
import typing
import unittest
import zlib

import boto3
import boto3.s3.transfer
import botocore.auth
import botocore.awsrequest
import botocore.config
import botocore.exceptions
import botocore.httpsession
import botocore.utils

DONE = {"AbortMultipartUpload", "CompleteMultipartUpload", "CopyObject", "CreateBucket", "CreateMultipartUpload", "DeleteBucket",
        "DeleteObject", "DeleteObjects", "GetBucketLocation", "GetBucketVersioning", "GetObject", "HeadBucket", "HeadObject",
        "ListBuckets", "ListMultipartUploads", "ListObjects", "ListObjectsV2", "ListParts", "PutObject", "UploadPart"}
# The SDK sends these to other services than S3.
ELSEWHERE = {"WriteGetObjectResponse", "ListDirectoryBuckets", "CreateSession"}


def connect(endpoint: str, attempts: int = 1) -> typing.Any:
    config = botocore.config.Config(s3={"addressing_style": "path"}, retries={"total_max_attempts": attempts, "mode": "standard"},
                                    parameter_validation=False, inject_host_prefix=False, signature_version="s3v4")
    client = boto3.client("s3", endpoint_url=endpoint, region_name="us-east-1", config=config)

    def stay(request: typing.Any, **_: typing.Any) -> None:
        assert request.url.startswith(endpoint + "/"), request.url
    client.meta.events.register("before-send", stay)
    return client


def text_of(digest: bytes) -> str:
    return base64.b64encode(digest).decode()


def crc32(content: bytes) -> bytes:
    return zlib.crc32(content).to_bytes(4, "big")


class Boto(unittest.TestCase):
    def setUp(self) -> None:
        self.endpoint = os.environ["S3_ENDPOINT"]
        self.s3, self.other = connect(self.endpoint), connect(os.environ["S3_OTHER"])
        self.bucket = self.id().rpartition("test_")[2].replace("_", "-")
        self.at = {"Bucket": self.bucket, "Key": "key"}

    def read(self, key: str = "key") -> bytes:
        return bytes(self.other.get_object(Bucket=self.bucket, Key=key)["Body"].read())

    @staticmethod
    def status(call: typing.Any, **words: typing.Any) -> int:
        try:
            return int(call(**words)["ResponseMetadata"]["HTTPStatusCode"])
        except botocore.exceptions.ClientError as error:
            return int(error.response["ResponseMetadata"]["HTTPStatusCode"])

    def raw(self, method: str, body: bytes, headers: dict[str, str], query: str = "") -> int:
        """With headers that this version of the SDK has no parameter for."""
        request = botocore.awsrequest.AWSRequest(method, f"{self.endpoint}/{self.bucket}/key{query}", data=body,
                                                 headers={"X-Amz-Content-SHA256": "UNSIGNED-PAYLOAD", **headers})
        botocore.auth.SigV4Auth(boto3.Session().get_credentials(), "s3", "us-east-1").add_auth(request)
        return int(botocore.httpsession.URLLib3Session().send(request.prepare()).status_code)

    def list_buckets(self, query: str) -> str:
        """This version of the SDK has no parameters for it."""
        request = botocore.awsrequest.AWSRequest("GET", f"{self.endpoint}/?{query}")
        botocore.auth.S3SigV4Auth(boto3.Session().get_credentials(), "s3", "us-east-1").add_auth(request)
        return str(botocore.httpsession.URLLib3Session().send(request.prepare()).text)

    def begin(self, content: bytes, client: typing.Any = None) -> dict[str, typing.Any]:
        """The words that complete an upload of two parts."""
        upload = {**self.at, "UploadId": self.s3.create_multipart_upload(**self.at)["UploadId"]}
        parts = [{"PartNumber": number, "ETag": (client or self.s3).upload_part(**upload, PartNumber=number, Body=body)["ETag"]}
                 for number, body in ((1, content[:-10]), (2, content[-10:]))]
        return {**upload, "MultipartUpload": {"Parts": parts}}

    def test_every_other_operation_is_refused(self) -> None:
        self.s3.put_object(**self.at, Body=b"precious")
        self.s3.create_bucket(Bucket="empty")
        model, wrong = self.s3.meta.service_model, {}
        for name in set(model.operation_names) - DONE - ELSEWHERE:
            shape = model.operation_model(name).input_shape
            words = botocore.utils.ArgumentGenerator(use_member_names=True).generate_skeleton(shape)
            words = {key: value for key, value in words.items() if key in shape.required_members}
            words.update(self.at if "Key" in words else {"Bucket": "empty"})
            words.update({"CopySource": f"{self.bucket}/key"} if "CopySource" in words else {})
            if (status := self.status(getattr(self.s3, botocore.xform_name(name)), **words)) != 501:
                wrong[name] = status
        for more in ({"ServerSideEncryption": "AES256"}, {"Tagging": "a=b"}, {"ACL": "public-read"}, {"StorageClass": "GLACIER"},
                     {"ObjectLockLegalHoldStatus": "ON"}, {"ExpectedBucketOwner": "1"}, {"GrantRead": "id=1"}):
            if (status := self.status(self.s3.put_object, **self.at, Body=b"other", **more)) != 501:
                wrong[str(more)] = status
        self.assertEqual(wrong, {})
        self.assertEqual(self.status(self.s3.delete_object, **self.at, VersionId="7"), 501)
        self.assertEqual(self.status(self.s3.delete_objects, Bucket=self.bucket,
                                     Delete={"Objects": [{"Key": "key", "VersionId": "7"}]}), 501)
        self.assertEqual(self.read(), b"precious")
        self.s3.head_bucket(Bucket="empty")

    def test_what_holds_anyway_is_taken(self) -> None:
        """Version 0.2 passes this too."""
        bucket = {"Bucket": self.bucket}
        self.s3.create_bucket(**bucket, ACL="bucket-owner-full-control", ObjectOwnership="ObjectWriter")
        self.s3.put_object(**self.at, Body=b"precious", RequestPayer="requester", Tagging="")
        self.assertEqual(self.status(self.s3.put_bucket_acl, **bucket, ACL="private"), 200)
        owner = {"ID": self.s3.list_buckets()["Owner"]["ID"]}
        grants = [{"Grantee": {**owner, "Type": "CanonicalUser"}, "Permission": "FULL_CONTROL"}]
        self.s3.put_bucket_acl(**bucket, AccessControlPolicy={"Owner": owner, "Grants": grants})
        self.assertEqual(self.s3.get_object(**self.at, PartNumber=1)["Body"].read(), b"precious")
        self.assertEqual(self.s3.head_object(**self.at, PartNumber=1)["ContentLength"], 8)
        self.assertEqual(self.raw("GET", b"", {}, "?x-user=ann"), 200)
        self.assertNotIn("Uploads", self.s3.list_multipart_uploads(**bucket, Delimiter="/"))
        for prefix in ("a b/", "é+%41&<", "\n"):
            self.assertEqual(self.s3.list_objects(**bucket, Prefix=prefix)["Prefix"], prefix)

    def test_the_limits_of_what_holds_anyway(self) -> None:
        bucket = {"Bucket": self.bucket}
        self.assertEqual(self.status(self.s3.put_bucket_acl, **bucket, ACL="private"), 404)
        self.s3.complete_multipart_upload(**self.begin(os.urandom(100)))
        self.assertEqual(self.status(self.s3.get_object, **self.at, PartNumber=1), 501)
        everybody = {"Grantee": {"Type": "Group", "URI": "http://acs.amazonaws.com/groups/global/AllUsers"}, "Permission": "READ"}
        for more in ({"ACL": "public-read"}, {"GrantRead": "id=1"}, {"AccessControlPolicy": {"Grants": [everybody]}},
                     {"ACL": "private", "AccessControlPolicy": {"Grants": [everybody]}}):
            self.assertEqual(self.status(self.s3.put_bucket_acl, **bucket, **more), 501, more)
        self.assertEqual(self.s3.list_objects_v2(**bucket, Prefix="é+%41 ")["Prefix"], "é+%41 ")
        self.assertEqual(self.s3.list_objects(**bucket, Prefix="\x01")["Prefix"], "%01", "XML cannot carry it")

        for key in ("a", "dir/1", "dir/2", "z"):
            self.s3.create_multipart_upload(**bucket, Key=key)
        for size in (1, 1000):
            pages = self.s3.get_paginator("list_multipart_uploads").paginate(
                **bucket, Delimiter="/", PaginationConfig={"PageSize": size}).build_full_result()
            self.assertEqual([row["Key"] for row in pages["Uploads"]], ["a", "z"])
            self.assertEqual(pages["CommonPrefixes"], [{"Prefix": "dir/"}])

        for name in ("paged-1", "paged-2", "paged-3"):
            self.s3.create_bucket(Bucket=name)
        first = self.list_buckets("max-buckets=2&prefix=paged-")
        self.assertEqual(re.findall("<Name>(.*?)<", first), ["paged-1", "paged-2"])
        second = self.list_buckets(f"continuation-token={re.findall('<ContinuationToken>(.*?)<', first)[0]}&prefix=paged-")
        self.assertEqual((re.findall("<Name>(.*?)<", second), "ContinuationToken" in second), (["paged-3"], False))

    def test_multipart_requests_twice(self) -> None:
        self.s3.put_object(**self.at, Body=b"old")
        content = os.urandom(100_000)
        words = self.begin(content)
        upload = {**self.at, "UploadId": words["UploadId"]}
        self.assertEqual(self.status(self.s3.complete_multipart_upload, **{**words, "Key": "another"}), 404)
        etag = self.s3.complete_multipart_upload(**words)["ETag"]
        self.assertEqual(self.other.complete_multipart_upload(**words)["ETag"], etag)
        self.assertEqual(self.status(self.other.abort_multipart_upload, **upload), 404)
        self.assertEqual(self.status(self.s3.upload_part, **upload, PartNumber=1, Body=b"late"), 404)
        self.assertEqual(self.read(), content)

        words = self.begin(b"never to be seen")
        for client in (self.s3, self.other):
            self.assertEqual(self.status(client.abort_multipart_upload, **self.at, UploadId=words["UploadId"]), 204)
        self.assertEqual(self.status(self.s3.complete_multipart_upload, **words), 404)
        self.assertEqual(self.read(), content)

    def test_a_completion_races_an_abort(self) -> None:
        content = b"old"
        self.s3.put_object(**self.at, Body=content)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for _ in range(8):
                new = os.urandom(50_000)
                words = self.begin(new)
                abort = pool.submit(self.status, self.other.abort_multipart_upload, **self.at, UploadId=words["UploadId"])
                content = new if self.status(self.s3.complete_multipart_upload, **words) == 200 else content
                abort.result()
                self.assertEqual(self.read(), content)

    def test_checksums(self) -> None:
        content = os.urandom(70_000)
        for name, digest in (("CRC32", crc32(content)), ("SHA1", hashlib.sha1(content).digest()),
                             ("SHA256", hashlib.sha256(content).digest())):
            key = "Checksum" + name
            self.assertEqual(self.s3.put_object(**self.at, Body=content, **{key: text_of(digest)}).get(key), text_of(digest))
            self.assertEqual(self.status(self.s3.put_object, **self.at, Body=b"damaged", **{key: text_of(digest)}), 400)
            self.assertEqual(self.other.head_object(**self.at, ChecksumMode="ENABLED").get(key), text_of(digest))
            self.assertNotIn(key, self.other.get_object(**self.at, ChecksumMode="ENABLED", Range="bytes=0-9"))

        chunked = {"X-Amz-Content-SHA256": "STREAMING-UNSIGNED-PAYLOAD-TRAILER", "Content-Encoding": "gzip,aws-chunked",
                   "x-amz-trailer": "x-amz-checksum-crc32", "x-amz-decoded-content-length": "5"}
        trailer = f"x-amz-checksum-crc32:{text_of(crc32(b'hello'))}\r\n\r\n".encode()
        self.assertEqual(self.raw("PUT", b"5\r\nhullo\r\n0\r\n" + trailer, chunked), 400)
        self.assertEqual(self.raw("PUT", b"5\r\nhello\r\n0\r\n\r\n", chunked), 400, "the trailer is missing")
        self.assertEqual(self.raw("PUT", b"x", {"X-Amz-Content-SHA256": "STREAMING-AWS4-ECDSA-P256-SHA256-PAYLOAD"}), 501)
        self.assertEqual(self.read(), content)
        self.assertEqual(self.raw("PUT", b"5\r\nhello\r\n0\r\n" + trailer, chunked), 200)
        self.assertEqual((self.read(), self.s3.head_object(**self.at)["ContentEncoding"]), (b"hello", "gzip"))

        upload = {**self.at, "UploadId": self.s3.create_multipart_upload(**self.at, ChecksumAlgorithm="CRC32")["UploadId"]}
        part = self.s3.upload_part(**upload, PartNumber=1, Body=content, ChecksumAlgorithm="CRC32")
        named = {"PartNumber": 1, "ETag": part["ETag"], "ChecksumCRC32": "AAAAAA=="}
        self.assertEqual(self.status(self.s3.complete_multipart_upload, **upload, MultipartUpload={"Parts": [named]}), 400)
        named["ChecksumCRC32"] = part["ChecksumCRC32"]
        self.assertEqual(self.s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": [named]})["ChecksumCRC32"],
                         text_of(crc32(crc32(content))) + "-1")

    def test_checksums_of_parts_without_an_algorithm(self) -> None:
        content = os.urandom(1000)
        right = {"ChecksumCRC32": text_of(crc32(content)), "ChecksumSHA1": text_of(hashlib.sha1(content).digest())}
        for created, sent in (({}, {}), ({}, {"ChecksumAlgorithm": "CRC32"}), ({"ChecksumAlgorithm": "CRC32"},) * 2):
            upload = {**self.at, "UploadId": self.s3.create_multipart_upload(**self.at, **created)["UploadId"]}
            part = {"PartNumber": 1, "ETag": self.s3.upload_part(**upload, PartNumber=1, Body=content, **sent)["ETag"]}
            for said, status in (({"ChecksumCRC32": "AAAAAQ=="}, 400), ({"ChecksumSHA1": text_of(bytes(20))}, 400), (right, 200)):
                self.assertEqual(self.status(self.s3.complete_multipart_upload, **upload,
                                             MultipartUpload={"Parts": [{**part, **said}]}), status, (created, sent, said))
            self.assertEqual(self.read(), content)

    def test_empty_conditions(self) -> None:
        self.s3.put_object(**self.at, Body=b"precious")
        self.s3.put_object(Bucket=self.bucket, Key="other", Body=b"other")
        copy = {"x-amz-copy-source": f"{self.bucket}/other"}
        for method, headers in (("PUT", {"If-Match": ""}), ("DELETE", {"If-Match": ""}), ("PUT", {"Content-MD5": ""}),
                                ("PUT", {**copy, "If-Match": ""}), ("PUT", {**copy, "x-amz-copy-source-if-match": ""})):
            self.assertEqual(self.raw(method, b"", headers), 400, (method, headers))
        self.assertEqual(self.read(), b"precious")

    def test_keys_that_are_no_paths(self) -> None:
        for key in ("a/b", "a//b", "/a/b", "d/", "x", "/x.part"):
            self.s3.put_object(Bucket=self.bucket, Key=key, Body=key.encode())
        self.s3.put_object(Bucket=self.bucket, Key="marker/", Body=b"")

    def test_conditions(self) -> None:
        self.assertEqual(self.raw("PUT", b"0", {"If-Match": '"none"'}), 404)
        self.assertEqual([self.raw("PUT", b"0", {"If-None-Match": "*"}) for _ in range(2)], [200, 412])
        self.assertEqual(self.raw("PUT", b"other", {"If-Match": '"another"'}), 412)
        self.assertEqual(self.raw("DELETE", b"", {"If-Match": '"another"'}), 412)
        past = datetime.datetime(2020, 1, 1)
        self.assertEqual(self.status(self.s3.get_object, **self.at, IfUnmodifiedSince=past), 412)
        self.assertEqual(self.status(self.s3.copy_object, Bucket=self.bucket, Key="copy", CopySource=self.at,
                                     CopySourceIfMatch='"another"'), 412)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for turn in range(4):
                match = {"If-Match": self.s3.head_object(**self.at)["ETag"]}
                bodies = [f"{turn} {writer}".encode() for writer in range(4)]
                answers = [pool.submit(self.raw, "PUT", body, match) for body in bodies]
                winners = [body for body, answer in zip(bodies, answers) if answer.result() == 200]
                self.assertEqual(winners, [self.read()], "exactly one of them replaces what all have read")
        head = self.s3.head_object(**self.at)
        self.assertEqual(self.status(self.s3.get_object, **self.at, IfModifiedSince=head["LastModified"]), 304)
        self.assertEqual(self.raw("DELETE", b"", {"If-Match": head["ETag"]}), 204)

    def test_pages(self) -> None:
        keys = ["a b+c", "dir/", "dir/1", "dir/2", "dir/sub/3", "z"]
        for key in keys:
            self.s3.put_object(Bucket=self.bucket, Key=key, Body=b"")
            self.s3.create_multipart_upload(Bucket=self.bucket, Key=key)
        one = {"Bucket": self.bucket, "PaginationConfig": {"PageSize": 1}}
        for verb in ("list_objects", "list_objects_v2"):
            pages = self.s3.get_paginator(verb).paginate(**one, Prefix="dir/", Delimiter="/").build_full_result()
            self.assertEqual([row["Key"] for row in pages["Contents"]], keys[1:4], verb)
            self.assertEqual(pages["CommonPrefixes"], [{"Prefix": "dir/sub/"}])
        pages = self.s3.get_paginator("list_multipart_uploads").paginate(**one, Prefix="dir/").build_full_result()
        self.assertEqual([row["Key"] for row in pages["Uploads"]], keys[1:5])

    def test_through_lost_answers(self) -> None:
        client = connect(self.endpoint, attempts=6)
        contents = {f"o{number}": os.urandom(number * 1000) for number in range(int(os.environ["S3_OBJECTS"]))}
        contents["large"] = os.urandom(6_000_000)
        config = boto3.s3.transfer.TransferConfig(multipart_threshold=5 << 20, multipart_chunksize=5 << 20)
        for key, content in contents.items():
            client.upload_fileobj(io.BytesIO(content), self.bucket, key, Config=config)
        for key, content in contents.items():
            self.assertTrue(client.get_object(Bucket=self.bucket, Key=key)["Body"].read() == content == self.read(key), key)

    def test_parts_through_both_doors(self) -> None:
        for parts, end in ((self.s3, self.other), (self.other, self.s3)):
            content = os.urandom(100_000)
            end.complete_multipart_upload(**self.begin(content, parts))
            self.assertEqual(self.read(), content)
        self.s3.put_object(**self.at, Body=content, ChecksumAlgorithm="CRC32")
        self.assertEqual(self.other.get_object(**self.at, Range="bytes=0-9", ChecksumMode="ENABLED")["Body"].read(), content[:10])
        self.assertEqual(self.raw("PUT", b"new", {"If-Match": self.s3.head_object(**self.at)["ETag"]}), 200)
        self.assertEqual(self.read(), b"new")

    def test_with_boxes_away(self) -> None:
        """The bucket holds 0 to 39."""
        self.assertEqual(self.status(self.s3.list_objects_v2, Bucket=self.bucket), 503)
        self.assertEqual({self.status(self.s3.head_object, Bucket=self.bucket, Key=str(n)) for n in range(40)} - {200}, {503})

    def test_a_put_with_one_box_left(self) -> None:
        self.assertEqual(self.status(self.s3.put_object, **self.at, Body=b"one copy"), 503)


if __name__ == "__main__":
    unittest.main()
