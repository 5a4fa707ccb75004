// The EncryptionConfiguration of the clusters for learning. Their key is fixed and protects nothing,
// so that each of them can read the data directory and the snapshots of any other.
const secret = btoa('Not a secret: only for a lesson.');

/** A browser has no synchronous AES. */
const secretbox = { secretbox: { keys: [{ name: 'key1', secret }] } };
const identity = { identity: {} };

/** The first provider writes, and both read. */
export const formatEncryptionConfig = ({ encrypts }: { readonly encrypts: boolean }): string =>
  JSON.stringify({
    apiVersion: 'apiserver.config.k8s.io/v1',
    kind: 'EncryptionConfiguration',
    resources: [
      {
        resources: ['secrets'],
        providers: encrypts ? [secretbox, identity] : [identity, secretbox],
      },
    ],
  });
