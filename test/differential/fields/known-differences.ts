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

const differOnlyIn = (pattern, { onlyReal, onlyOurs }) =>
  [...onlyReal, ...onlyOurs].every((line) => pattern.test(line));

const isAboutResizable = (text) => text.endsWith('only cpu and memory resources are mutable');

const knownDifferences = {
  'kube-apiserver responds with 500': ({ aspect, real, name }) =>
    real.code[0] === '500' &&
    (aspect !== 'verdict' || / apply-new metadata.resourceVersion=/.test(name)),
  'a dry run skips the allocators, the storage layer and the Pod of a Binding': (it) =>
    /provided port is|provided network does not/.test(it.ours.text[0]) ||
    (it.name.startsWith('Binding ') && it.real.code[0] === '201') ||
    differOnlyIn(/^\.metadata\.selfLink=|^\.status\.conditions=(\[\]|null)$/, it),
  'an int32 overflows in an apply or a strategic merge patch': ({ name }) =>
    / (apply\S*|strategic) .*=2147483648/.test(name),
  'fields that the server owns are not reset': (it) =>
    (it.name.includes(' apply-new ') && differOnlyIn(/^\.metadata\.deletion/, it)) ||
    (/^TokenReview .*status/.test(it.name) && differOnlyIn(/^\.status/, it)) ||
    (it.name.startsWith('ServiceCIDR ') && differOnlyIn(/^\.status|\.f:/, it)) ||
    /^ServiceCIDR apply\S* status spec/.test(it.name),
  'the generation rises although the stored spec is unchanged': (it) =>
    /^(NetworkPolicy|\w+WebhookConfiguration) .*(=\[\]|=\{\}|"delete")|^(Resource|Endpoint)Slice |^CustomResourceDefinition .*\.items=/.test(
      it.name,
    ) &&
    it.onlyReal.join() === '.metadata.generation=2' &&
    differOnlyIn(/^\.metadata\.generation=/, it),
  "the errors of a webhook's service name and namespace are swapped": (it) =>
    differOnlyIn(/lientConfig\.service\.name(space)?\b.*Required/, it),
  'a resize adds any resource to a container that has none': (it) =>
    it.name.includes(' resize ') &&
    !it.real.text.some(isAboutResizable) &&
    it.ours.text.some(isAboutResizable),
  "a fraction of a second, which is not stored, changes a Job's start time": ({ name }) =>
    /^Job .*status\.startTime="\S+\.000006Z/.test(name),
  'a patch that removes apiVersion empties a Scale': ({ name }) =>
    / (json|merge) scale apiVersion=(null|""|"<remove>")/.test(name),
  'an apply owns a list item under the key null, which no item has': (it) =>
    it.aspect === 'result' &&
    it.onlyReal.length > 0 &&
    it.onlyReal.every((line) => /\.k:\{[^}]*:null/.test(line)),
  'the message prints a Go struct': (it) =>
    it.aspect === 'text' &&
    (differOnlyInStructs(it) || /StorageError: invalid object/.test(it.onlyReal[0])),
};

/** Takes a result of findDifferences with the case's name and both summaries. */
export const findKnownDifference = (difference) =>
  Object.keys(knownDifferences).find((reason) => knownDifferences[reason](difference));
