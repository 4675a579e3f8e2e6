// Creates the container, and writes two SAS tokens for it to the working directory.
const fs = require('node:fs');
const { ContainerClient, ContainerSASPermissions, StorageSharedKeyCredential, generateBlobSASQueryParameters } =
  require('@azure/storage-blob');

const credential = new StorageSharedKeyCredential('example', fs.readFileSync('account-key', 'ascii').trim());
for (const [file, letters] of [['sas-token', 'rwdl'], ['read-only-token', 'rl']]) {
  const token = { containerName: 'backups', permissions: ContainerSASPermissions.parse(letters), expiresOn: new Date(Date.now() + 3600e3) };
  fs.writeFileSync(file, generateBlobSASQueryParameters(token, credential).toString());
}
new ContainerClient('https://example.blob.test:10000/backups', credential).create();
