// Identifies etcd versions with reliable watch progress responses. Before 3.4.31 and 3.5.13, a
// progress response could overtake events (etcd #15220) or cover an unsynced watch (etcd #17507).

/** Accepts versions such as `3.4.23` and `3.6.0-rc.1`. Returns false for any other format. */
export function supportsReliableProgress(version: string): boolean {
  const match = /^(\d+)\.(\d+)\.(\d+)/.exec(version);
  if (!match) return false;
  const [major, minor, patch] = [Number(match[1]), Number(match[2]), Number(match[3])];
  if (major !== 3) return major > 3;
  if (minor === 4) return patch >= 31;
  if (minor === 5) return patch >= 13;
  return minor > 5;
}
