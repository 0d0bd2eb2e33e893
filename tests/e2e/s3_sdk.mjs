// Puts objects with the AWS SDK for JavaScript, with its default checksums, and reads them back.
// node s3_sdk.mjs FOLDER_OF_THE_SDK; the endpoint, the keys and the number of objects come from the environment.
import assert from "node:assert";
import { randomBytes } from "node:crypto";
import { createRequire } from "node:module";
import { Readable } from "node:stream";

const require = createRequire(process.argv[2] + "/");
const s3 = require("@aws-sdk/client-s3");
const { Upload } = require("@aws-sdk/lib-storage");

const client = new s3.S3Client({ endpoint: process.env.S3_ENDPOINT, region: "us-east-1", forcePathStyle: true, maxAttempts: 6 });
const Bucket = "javascript";
const contents = new Map();

for (let number = 0; number < Number(process.env.S3_OBJECTS); number++) {
  const Key = `small/${number}`, content = randomBytes(20000 + number);
  const ChecksumAlgorithm = [undefined, "CRC32C", "SHA1", "SHA256", "CRC64NVME"][number % 5];
  // A stream goes in chunks with a trailer. The SDK cannot send it twice, so a lost answer is repeated here.
  for (let attempt = 1; !contents.has(Key); attempt++) {
    const Body = number % 2 ? Readable.from([content]) : content;
    try {
      await client.send(new s3.PutObjectCommand({ Bucket, Key, Body, ContentLength: content.length, ChecksumAlgorithm }));
      contents.set(Key, content);
    } catch (error) {
      if (attempt == 3 || error.$metadata?.httpStatusCode) throw error;
    }
  }
}
for (const [Key, more] of [["composite", {}], ["full", { ChecksumAlgorithm: "CRC32", ChecksumType: "FULL_OBJECT" }]]) {
  contents.set(Key, randomBytes(11_000_000));
  await new Upload({ client, params: { Bucket, Key, Body: contents.get(Key), ...more } }).done();
}
await client.send(new s3.CopyObjectCommand({ Bucket, Key: "copy", CopySource: `${Bucket}/composite` }));
contents.set("copy", contents.get("composite"));

for (const [Key, content] of contents) {
  const got = await client.send(new s3.GetObjectCommand({ Bucket, Key }));  // the SDK verifies the checksum
  assert(content.equals(await got.Body.transformToByteArray()), Key);
  assert.equal(got.ChecksumType, Key == "composite" ? "COMPOSITE" : "FULL_OBJECT", Key);
}
const listed = await client.send(new s3.ListObjectsV2Command({ Bucket }));
assert.deepEqual(listed.Contents.map((row) => row.Key), [...contents.keys()].sort());
await client.send(new s3.DeleteObjectsCommand({ Bucket, Delete: { Objects: listed.Contents.map(({ Key }) => ({ Key })) } }));
