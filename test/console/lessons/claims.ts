// The claims of each step's explanation and of its prediction's answer. They are compared with
// the terminal and with the members' own data. They use neither the console's events nor the
// lessons' conditions.
import type { Members } from '../../../playground/cluster/members.ts';

const readKeys = async ({ channel }) => {
  const range = { key: Buffer.from('/registry/'), end: Buffer.from('/registry0') };
  const { kvs } = await channel.call('range', { ...range, linearizable: false });
  return kvs.map(({ key, value, ...kv }) => ({
    ...kv,
    key: Buffer.from(key).toString(),
    text: Buffer.from(value).toString(),
  }));
};

export async function readWorld(members: Members) {
  const running = members.all.filter(({ state }) => state === 'running');
  const keys = running.length === 0 ? [] : await readKeys({ channel: members.serving });
  const under = (prefix) => keys.filter(({ key }) => key.startsWith(`/registry/${prefix}`));
  const find = (name) =>
    keys.find(({ key }) => key === `/registry/${name.replace('/', '/default/')}`);
  return {
    under,
    version: (name): number => find(name)?.version ?? 0,
    text: (name): string => find(name)?.text ?? '',
    runningCount: running.length,
    runsControllers: members.all.some((member) => member.runsControllers),
    /** The output of the first and the second terminal since the latest command was entered. */
    output: '',
    secondOutput: '',
  };
}

/** A pattern describes the output of the first terminal. */
type Claim = RegExp | ((world: Awaited<ReturnType<typeof readWorld>>) => boolean);

const isNew =
  (name): Claim =>
  ({ version }) =>
    version(name) === 1;

const holds =
  (name, text: string): Claim =>
  (world) =>
    world.text(name).includes(text);

const all =
  (...parts: Claim[]): Claim =>
  (world) =>
    parts.every((part) => (part instanceof RegExp ? part.test(world.output) : part(world)));

const isGone =
  (name): Claim =>
  ({ version }) =>
    version(name) === 0;
const running =
  (count: number): Claim =>
  ({ runningCount }) =>
    runningCount === count;
const isSilent = /^$/;
const isUnavailable = /no leader|timed out|timeout/i;
const isCompacted = /Compacted the history/;
const isSaved = /Snapshot saved/;

/** The claims by lesson, in the order of its steps. */
export const claims: Readonly<Record<number, readonly Claim[]>> = {
  1: [
    /kube-system/,
    isNew('configmaps/notes'),
    /notes.*create_revision/s,
    all(/deleted/, isGone('configmaps/notes')),
  ],
  2: [
    all(isNew('pods/demo'), ({ text }) => !text('pods/demo').includes('nodeName')),
    all(/labeled/, holds('pods/demo', '"color":"blue"'), holds('pods/demo', '"image":"nginx"')),
    /^demo /m,
    all(/deleted/, isGone('pods/demo')),
  ],
  3: [
    isNew('configmaps/price'),
    all(/resourceVersion: "\d+"/, isNew('configmaps/price')),
    holds('configmaps/price', '"apple":"2"'),
    all(/Conflict/, holds('configmaps/price', '"apple":"2"')),
    all(/replaced/, holds('configmaps/price', '"apple":"3"')),
    all(({ version }) => version('configmaps/price') === 3, /kubectl-create/),
    /REV +TIME +MANAGER.*kubectl-create +name: price/s,
    /shows revision \d+ \(read-only\)/,
    all(
      /apple: "1"|resourceVersion|revision \d+ is historical/,
      holds('configmaps/price', '"apple":"3"'),
    ),
    all(/shows now|already shows the live/, holds('configmaps/price', '"apple":"3"')),
  ],
  4: [
    all(/color: red/, isGone('configmaps/paint')),
    all(holds('configmaps/paint', '"manager":"ci"'), holds('configmaps/paint', 'f:color')),
    all(/serverside-applied/, isNew('configmaps/paint')),
    /color: blue/,
    /conflict with "ci"/,
    all(
      holds('configmaps/paint', '"color":"blue"'),
      ({ text }) => !text('configmaps/paint').includes('"ci"'),
    ),
  ],
  5: [
    isNew('configmaps/parent'),
    holds('configmaps/parent', 'example.com/cleanup'),
    isNew('configmaps/child'),
    all(isSilent, holds('configmaps/parent', 'uid')),
    isSilent,
    holds('configmaps/child', '"name":"parent"'),
    all(/deleted/, holds('configmaps/parent', 'deletionTimestamp')),
    all(/patched/, isGone('configmaps/parent'), isGone('configmaps/child')),
    /put at revision[^\n]*\n(?:(?!put at).)*delete at revision(?!.*put at)/s,
  ],
  6: [
    ({ secondOutput }) => /ADDED|^$/.test(secondOutput),
    ({ secondOutput }) => /ADDED +news/.test(secondOutput),
    all(
      ({ secondOutput }) => /MODIFIED +news/.test(secondOutput),
      holds('configmaps/news', '"a":"1","b":"2"'),
    ),
    /MODIFIED.*MODIFIED/s,
    all(isCompacted, holds('configmaps/news', '"b":"2"')),
    /ERROR/,
  ],
  7: [
    all(isNew('deployments/shop'), ({ under }) => under('pods/default/shop').length === 0),
    holds('deployments/shop', '"readyReplicas":2'),
    /created by kubernetes-admin.*readyReplicas/s,
    ({ under, output }) => {
      const keys = under('pods/default/shop').map(({ key }) => key);
      return keys.length === 2 && !keys.some((key) => key.endsWith(/shop-[\w-]+/.exec(output)[0]));
    },
  ],
  8: [
    ({ runsControllers }) => !runsControllers,
    ({ runsControllers }) => !runsControllers,
    /now held/,
    all(
      /naive-1 created.*naive-2 created.*naive-3 created/s,
      ({ secondOutput }) => secondOutput === '',
    ),
    all(/AlreadyExists.*"fixed".*AlreadyExists.*"fixed"/s, holds('pods/fixed', 'nginx')),
    /arrive on time again/,
  ],
  9: [
    /will be held/,
    all(
      ({ secondOutput }) => !secondOutput.includes('created'),
      isGone('configmaps/three-disks'),
      running(3),
    ),
    ({ output, secondOutput }) => /Released/.test(output) && /created/.test(secondOutput),
    all(/^Killed member-\d\.$/m, running(2)),
    all(/two-disks created/, running(2)),
    all(/^Killed member-\d\.$/m, running(1)),
    all(({ output, secondOutput }) => isUnavailable.test(output + secondOutput), running(1)),
    all(isUnavailable, running(1)),
    running(3),
    /three-disks.*two-disks/s,
  ],
  10: [isNew('configmaps/before'), all(/after created/, running(2)), running(3)],
  11: [
    all(isNew('configmaps/warm-up'), isNew('configmaps/all-fast')),
    /Added 400 ms to each disk write of member-\d\./,
    /one-slow created/,
    /Added 400 ms to each disk write of member-\d\./,
    /two-slow created/,
    /(?:\S+serial-\d created\n){5}/,
    /(?:\S+parallel-\d created\n){5}/,
    /Healing member-\d and member-\d/,
    ({ text }) => text('configmaps/big').length > 900_000,
  ],
  12: [
    holds('configmaps/light', 'yellow'),
    all(isUnavailable, isGone('configmaps/lost')),
    holds('configmaps/light', 'green'),
    all(/cut off +mod_revision \d+ +color: yellow/, /green.*green/s),
    all(/(?:green.*){3}/s, isGone('configmaps/lost')),
    /NotFound/,
  ],
  13: [
    isNew('configmaps/treasure'),
    all(isSaved, holds('configmaps/treasure', 'gold')),
    all(/deleted/, isGone('configmaps/treasure')),
    all(/Restored/, holds('configmaps/treasure', 'gold')),
    /gold: "100"/,
  ],
  14: [
    holds('secrets/login', 'c3dvcmRmaXNo'),
    /password: c3dvcmRmaXNo/,
    /swordfish/,
    isGone('secrets/login'),
    all(isSaved, isGone('secrets/login')),
    all(/"password":"c3dvcmRmaXNo"/, isGone('secrets/login')),
  ],
  15: [
    /quota/,
    isSilent,
    isNew('configmaps/bulk'),
    /database space exceeded/,
    /database space exceeded/,
    isCompacted,
    /(?:file 1[.\d]* MB[^\n]*alarm NOSPACE.*){3}/s,
    /(?:no alarm.*){3}/s,
    /bulk labeled/,
  ],
  16: [
    holds('secrets/bank', 'MzE0MTU5'),
    all(isSaved, holds('secrets/bank', 'MzE0MTU5')),
    all(/now encrypted/, holds('secrets/bank', 'MzE0MTU5')),
    holds('secrets/bank', 'k8s:enc:secretbox:v1:key1:'),
    all(isCompacted, holds('secrets/bank', 'k8s:enc:')),
    all(/in use/, holds('secrets/bank', 'k8s:enc:')),
    /"pin":"MzE0MTU5"/,
    all(/pin: MzE0MTU5|replaced/, holds('secrets/bank', 'k8s:enc:')),
  ],
  17: [
    all(/RAFT INDEX/, running(3)),
    ({ runsControllers }) => runsControllers,
    /Added 400 ms/,
    all(holds('pods/steady', '"phase":"Running"'), running(3)),
    running(1),
    /is unhealthy/,
    all(
      isUnavailable,
      holds('pods/steady', '"phase":"Running"'),
      ({ text }) => !text('pods/steady').includes('deletionTimestamp'),
    ),
    running(3),
    holds('pods/steady', '"phase":"Running"'),
  ],
  18: [
    /^http:\S+\n$|^$/,
    all(/Killed member-3/, running(2)),
    /unhealthy cluster/,
    /removed from cluster/,
    /added.* to cluster|A removed member joins again/,
    /Healing/,
    /two-voters created/,
    all(/promoted in cluster|member list/, running(3)),
  ],
};
