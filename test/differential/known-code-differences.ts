// Lists the cases whose status code is known to differ from the recorded one, with the reason.
export const knownCodeDifferences: readonly { readonly cases: RegExp; readonly why: string }[] = [
  {
    cases: /^Pod \d+ spec\.initContainers\.0\.restartPolicy /,
    why: 'the recorded server predates container restart rules and drops unknown fields',
  },
  {
    cases: /^Service \d+ spec\.(ports\.0\.nodePort|healthCheckNodePort) /,
    why: 'the recorded server neither allocates nor checks node ports in a dry run',
  },
];
