// Where this server's answer has another code than the recorded one, and why that is so.
export const otherCodes: readonly { readonly cases: RegExp; readonly why: string }[] = [
  {
    cases: /^Pod \d+ spec\.initContainers\.0\.restartPolicy /,
    why: 'the recorded server has no restart rules of containers yet, and drops what it does not know',
  },
  {
    cases: /^Service \d+ spec\.(ports\.0\.nodePort|healthCheckNodePort) /,
    why: 'a dry run takes no port there, and does not look whether it could',
  },
  {
    cases: /^ValidatingAdmissionPolicy \d+ spec\.variables repeating$/,
    why: 'a name that is declared twice is refused',
  },
  {
    cases: /^HorizontalPodAutoscaler \d+ spec\.behavior\.scaleDown\.policies/,
    why: 'an empty list is an absent one',
  },
];
