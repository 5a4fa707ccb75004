// The etcd release that this server emulates. Clients and API servers enable features based on it.

export const etcdVersion = '3.6.14';
/** The cluster version, which is the release with patch 0. */
export const clusterVersion = '3.6.0';
/** The storage format version, which Snapshot responses carry. */
export const storageVersion = '3.6.0';
