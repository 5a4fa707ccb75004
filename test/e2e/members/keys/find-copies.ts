// Searches files for the stored forms of the tests' Secrets.
import fs from 'node:fs';
import { join } from 'node:path';
import { password } from './member-client.ts';

function listFiles(path) {
  if (fs.statSync(path).isFile()) return [path];
  const entries = fs.readdirSync(path, { recursive: true, withFileTypes: true });
  return entries
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));
}

/** A running member can delete a file after it was listed. */
function readIfExists(path) {
  try {
    return fs.readFileSync(path);
  } catch (error) {
    if (error.code === 'ENOENT') return Buffer.alloc(0);
    throw error;
  }
}

/**
 * Returns the files at or under `path` that have a Secret under the named key, or without a name,
 * an unencrypted one.
 */
export function findCopies(path, keyId?) {
  const texts = keyId === undefined ? [password, btoa(password)] : [`k8s:enc:aesgcm:v1:${keyId}:`];
  return listFiles(path).filter((file) => {
    const bytes = readIfExists(file);
    return texts.some((text) => bytes.includes(text));
  });
}
