// The catalog of diagnostic codes. SARIF, the language server and docs/reference/validate-codes.md
// take their texts from it. The example of each code is in checkers/validate/code-examples.ts, which
// no command loads.

export interface CodeDescription {
  /** One sentence of plain text that says what is wrong. */
  readonly summary: string;
  /** How to correct the mistake, in Markdown. */
  readonly fix: string;
}

/** A code stays the same when the wording of its messages changes. */
export const diagnosticCodes = {
  syntax: {
    summary: 'The file is not valid YAML or JSON, or YAML does not read a word as it is written.',
    fix: 'Correct the indentation, or quote a value that has special characters, or a key such as `no`. If another tool fills in the file, name it in `--preprocessed`.',
  },
  encoding: {
    summary: 'The file is not valid UTF-8.',
    fix: 'Save the file as UTF-8.',
  },
  'too-large': {
    summary: 'The file, the document or the object exceeds a limit.',
    fix: 'Split it, or keep the data outside the cluster.',
  },
  'repeated-key': {
    summary: 'A map has the same key twice, so the first value is lost.',
    fix: 'Remove or rename one of the keys, or merge their values.',
  },
  'not-an-object': {
    summary: 'The document has no valid apiVersion and kind.',
    fix: 'Add or correct the field. If the file is not a manifest, name it in `--exclude`.',
  },
  'unknown-kind': {
    summary: 'The API server does not serve the kind in this API version.',
    fix: 'Correct the kind, or use an API version that your Kubernetes release serves.',
  },
  'missing-schema': {
    summary: 'No schema was found for a custom resource, so only its metadata was checked.',
    fix: 'Add the CRD to the checked files, name it in `--crds`, or use `--schema-location ecosystem`.',
  },
  'unknown-field': {
    summary: 'The kind has no such field.',
    fix: 'Correct the spelling or the indentation of the field, or remove it.',
  },
  'wrong-type': {
    summary: 'The value has the wrong type.',
    fix: 'Write the type that the message names. A string that looks like a number or a boolean needs quotes.',
  },
  'missing-field': {
    summary: 'A required field is missing or empty.',
    fix: 'Set the field, in the manifest or in a patch.',
  },
  'invalid-value': {
    summary: 'The value breaks a rule of the API server.',
    fix: 'Use a value in the range or the format that the message names.',
  },
  'duplicate-value': {
    summary: 'A value that must be unique is used twice.',
    fix: 'Change or remove one of the two.',
  },
  'forbidden-field': {
    summary: 'The field may not be set here.',
    fix: 'Remove the field, or change the other field that forbids it.',
  },
  'cel-rule': {
    summary: 'The object breaks a CEL rule of its CRD.',
    fix: "Change the object so that it satisfies the rule in the CRD's `x-kubernetes-validations`.",
  },
  'duplicate-object': {
    summary: 'A file or a chart has the same object twice.',
    fix: 'Rename or remove one of the objects.',
  },
  'too-large-to-apply': {
    summary: 'The object is too large for the annotation of a client-side apply.',
    fix: 'Use server-side apply. For Argo CD, add the sync option. With `kubectl apply --server-side`, ignore this code.',
  },
  'missing-file': {
    summary: 'A kustomization or a delivery names a file or a directory that does not exist.',
    fix: 'Correct the path, or add the file.',
  },
  'missing-reference': {
    summary: 'A delivery names an object or a key that its cluster does not have.',
    fix: 'Correct the name, or deliver the object to that cluster.',
  },
  'undefined-variable': {
    summary: 'A Flux Kustomization does not define a variable that its objects use.',
    fix: 'Define it in `postBuild`, or write `$${NAME}` to keep the text for a shell.',
  },
  'build-failed': {
    summary: 'Kustomize, Helm or a substitution of Flux fails.',
    fix: 'Correct the cause that the message quotes.',
  },
  'load-restriction': {
    summary: 'A kustomization names a file outside its own directory.',
    fix: "Give the file's directory a kustomization, and include that directory.",
  },
  'not-built': {
    summary: 'A kustomization or a chart was not rendered, so a mistake may go unnoticed.',
    fix: 'Supply what the message names, such as values or a copy of a remote base. `-k` fetches remote bases, and `--download` remote charts.',
  },
  'no-effect': {
    summary:
      'A patch, a replacement or an entry of images matches nothing, or Helm ignores a value or a hook.',
    fix: 'Correct the name, or remove the entry.',
  },
  'generated-name-not-used': {
    summary: 'A reference lacks the hash that a generator adds to the name.',
    fix: 'Put the generator and the object in the same namespace. For a custom resource, add a `nameReference` under `configurations`.',
  },
  'literal-env-value': {
    summary: 'Quotes or a comment in an env file become part of the value.',
    fix: 'Remove the quotes, and move a comment to a line of its own.',
  },
  'dropped-field': {
    summary: 'The API server drops the field, because its feature gate is off.',
    fix: 'Remove the field. If your cluster enables the gate, name it in `--feature-gates`.',
  },
  'cluster-dependent': {
    summary: 'A cluster with the default settings rejects the value.',
    fix: 'Use a value in the default range, or ignore this code if your cluster has another range.',
  },
  'server-warning': {
    summary: 'The API server accepts the object with a warning.',
    fix: 'Follow the warning, which often names the replacement of a deprecated field.',
  },
} satisfies Record<string, CodeDescription>;

export type DiagnosticCode = keyof typeof diagnosticCodes;
