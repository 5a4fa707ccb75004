// The recorded answers that frontdesk does not give. `real` and `ours` match the lines that only
// one server has, sorted and joined by line feeds. A pattern that is left out stands for no line.
// `since` and `before` limit an entry to some minor releases.

const differencesOfEarlierReleases = [
  // frontdesk follows 1.36 for features that are alpha in 1.34.
  {
    real: /^(\..*\n)+code 201$/,
    ours: /^code 422\nspec\.initContainers\[0\]\.restartPolicy .* when restart rules are used$/,
    input: /restartPolicy",null.*Rules",\[\{/,
  },
  { ours: /^.*Rules\[0\]\.action .*\n.*Rules\[0\]\.exitCodes .*$/, input: /"Always".*\[\{\}\]/ },
  // From 1.36 on, the status shows a failed container before a completed one.
  { real: /^.* Status: Completed$/, ours: /^.* Status: (ExitCode:1|Signal:9)$/ },
];

const knownDifferences = [
  // Both servers reject these requests, and one of them adds an error that follows from another.
  { real: /^spec\.initContainers\[0\]\.name .* Duplicate value: ""$/ },
  { real: /^spec\.ports\[1\]\.nodePort .* Duplicate value.*$/, input: /nodePort",null.*80.*TCP/ },
  { real: /^.* apparmor type in annotation and field must match$/, input: /docker\/default/ },
  { real: /^spec\.clusterIPs\[1\] .* expected an IPv4 value.*$/, input: /SingleStack/ },
  { real: /^.*\.signerName .* must be a valid signer name$/, input: /signerName",""/ },
  { ours: /^.*Domain doesn't match the NetBios nor the DNS format$/, input: /d\{62\}\.e/ },
  {
    real: /^.*first value must match `clusterIP`$/,
    ours: /^.*must be empty when `clusterIP` is not specified$/,
    input: /clusterIP",null/,
  },
  // kube-apiserver responds to an invalid request with 500.
  { real: /^code 500\nduplicate nodePort.*$/, ours: /^code 422\n.*nodePort \S+ Duplicate value/s },
  ...differencesOfEarlierReleases.map((entry) => ({ ...entry, before: 36 })),
];

/** Hides a value that is a Go struct or that frontdesk truncates. */
const normalize = (line) =>
  line
    .replace(/(?<=value: )(?!\[?\{"MatchExpressions)\[?\{.*\}\]?(?=: |$)/, '')
    .replace(/"a\{(65537\}"|4096\}"\.\.\.)/, '');

export const appliesTo = ({ since = 0, before = Infinity }, minor) =>
  minor >= since && minor < before;

export const subtract = (lines, others) => lines.filter((line) => !others.includes(line)).sort();

/** Returns the lines that only one of the answers has, or undefined if that is expected. */
export function findUnknownDifference(input, recorded, observed, minor) {
  const [realLines, ourLines] = [recorded, observed].map((lines) => lines.map(normalize));
  const onlyReal = subtract(realLines, ourLines);
  const onlyOurs = subtract(ourLines, realLines);
  if (onlyReal.length + onlyOurs.length === 0) return undefined;
  const isKnown = knownDifferences
    .filter((entry) => appliesTo(entry, minor))
    .some(
      ({ real = /^$/, ours = /^$/, input: pattern = /^/ }) =>
        real.test(onlyReal.join('\n')) && ours.test(onlyOurs.join('\n')) && pattern.test(input),
    );
  return isKnown ? undefined : { input, onlyReal, onlyOurs };
}
