// The differences that stay, because kube-apiserver's response is a bug or prints a Go struct.
// docs/reference/compatibility.md lists the same.

const goStruct = /value: (\[?\{|"\{|"map\[)/;

/** Whether the messages are the same apart from their values, which the real ones print as structs. */
function differOnlyInStructs({ onlyReal, onlyOurs }) {
  const value = /(?<=value: )(\[?\{.*(\}\]?|\.\.\.)|".*"(\.\.\.)?|null)(?=: |$)/;
  const withoutValues = (lines) =>
    [...new Set(lines.map((line) => line.replace(value, '')))].sort().join();
  return (
    onlyReal.every((line) => goStruct.test(line)) &&
    withoutValues(onlyReal) === withoutValues(onlyOurs)
  );
}

/** Whether the real warnings lack only `app`, which is the key of each generated map. */
const differOnlyInMapKeys = ({ name, onlyReal, onlyOurs }) =>
  name.includes(' strategic ') &&
  onlyOurs.every((line) => line.includes('unknown field')) &&
  onlyOurs.map((line) => line.replaceAll('.app.', '.')).join() === onlyReal.join();

/**
 * An entry applies if each of its patterns matches: `name` the case, `codes` the two status codes
 * with the real one first, `lines` every line that differs, and `ourError` one of our errors.
 */
const knownDifferences = {
  'kube-apiserver responds with 500': [
    { codes: /^500 4/ },
    { name: / apply-new metadata\.resourceVersion=/, codes: /^500 201/ },
  ],
  'a dry run skips the allocators, the storage layer and the Pod of a Binding': [
    { name: /^Service.*[nN]odePort=-?\d/, ourError: /provided port is not in the valid range/ },
    { name: /^Service.*clusterIP/, codes: /^422 422/, lines: /failed to allocate IP/ },
    {
      name: /^Binding create .*\bmetadata\.(uid|resourceVersion|name|labels|annotations)/,
      codes: /^201 4/,
    },
    { name: /selfLink=/, lines: /^\.metadata\.selfLink=/ },
    { name: /^CustomResourceDefinition /, lines: /^\.status\.conditions=(\[\]|null)$/ },
  ],
  'an int32 overflows in an apply or a strategic merge patch': [
    { name: / (apply\S*|strategic) /, ourError: /number 2147483648 .* of type int32/ },
  ],
  'fields that the server owns are not reset': [
    { name: / apply-new metadata\.deletion/, lines: /^\.metadata\.deletion/ },
    {
      name: /^(TokenReview|ServiceCIDR) \S+ (?!status ).*\bstatus[.=]/,
      lines: /^\.status|\.f:status/,
    },
    { name: /^ServiceCIDR apply\S* status /, lines: /\.f:(spec|metadata)/ },
    { name: /^ServiceCIDR apply\S* status spec/, codes: /^409 200/ },
  ],
  'the generation is incremented for a value that is not stored': [
    /^(NetworkPolicy|\w+WebhookConfiguration) .*(=\[\]|=\{\}|"\$patch"|caBundle="")/,
    // A request that removes the only key of a generated map leaves the map empty.
    /^(NetworkPolicy|\w+WebhookConfiguration) .*\.matchLabels\.app="<remove>"/,
    /^(NetworkPolicy|\w+WebhookConfiguration) (merge|strategic) .*\.matchLabels\.app=null/,
    /^ResourceSlice .*(sharedCounters|perDeviceNodeSelection)/,
    /^EndpointSlice .*deprecatedTopology/,
    /^CustomResourceDefinition .*\.items=(true|"|\[\])/,
  ].map((name) => ({ name, lines: /^\.metadata\.generation=/ })),
  "the errors of a webhook's service name and namespace are swapped": [
    { lines: /lientConfig\.service\.name(space)?\b.*Required/ },
  ],
  'a resize adds any resource to a container that has none': [
    {
      name: /^Pod(\/gated)? \S+ resize .*(limits|requests)=\{"(?!cpu"|memory")/,
      ourError: /only cpu and memory resources are mutable/,
    },
  ],
  "a fraction of a second, which is not stored, changes a Job's start time": [
    { name: /^Job .*status\.startTime="\S+\.000006Z/, codes: /^422 200/ },
  ],
  'a patch that removes apiVersion clears the other fields of a Scale': [
    { name: / (json|merge) scale apiVersion=(null|""|"<remove>")/, codes: /^400 200/ },
  ],
  'an apply owns a list item under the key null, which no item has': [
    {
      name: / apply.*\.0\.(name|type|protocol|ip|uid|shareID)=null/,
      lines: /^\w+\/\w*\.f:.*\.k:\{/,
    },
    // A ServiceCIDR's status also owns the spec, as listed above.
    { name: /^ServiceCIDR apply\S* status .*\.0\.type=null/, lines: /\.f:spec|\.k:\{/ },
    // The item is added again, beside the one with the default protocol.
    {
      name: /^Service\S* apply-(as-other|with-force) spec\.ports\.0\.protocol=null/,
      codes: /^(422|500) 200/,
    },
  ],
  "a format lets a CRD's default be a list or a string in place of another type": [
    {
      name: /^CustomResourceDefinition .*\.format=/,
      codes: /^20\d 422/,
      ourError: /\.default: .* must be of type (string|boolean|object): "(array|string)"/,
    },
  ],
  'the message prints a Go struct': [
    { name: /metadata\.uid=/, codes: /^409 409/, lines: /Precondition failed: UID/ },
  ],
};

/** Takes a result of findDifferences with the case's name and both summaries. */
export function findKnownDifference(difference) {
  const { aspect, real, ours, onlyReal, onlyOurs } = difference;
  if (aspect === 'text' && differOnlyInStructs(difference)) return 'the message prints a Go struct';
  if (aspect === 'warnings' && differOnlyInMapKeys(difference))
    return "a strategic merge patch leaves map keys out of an unknown field's path";
  const applies = ({ name = /^/, codes = /^/, lines = /^/, ourError }) =>
    name.test(difference.name) &&
    codes.test(`${real.code[0]} ${ours.code[0]}`) &&
    [...onlyReal, ...onlyOurs].every((line) => lines.test(line)) &&
    (!ourError || ours.text.some((text) => ourError.test(text)));
  return Object.keys(knownDifferences).find((reason) => knownDifferences[reason].some(applies));
}
