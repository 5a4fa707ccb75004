// Recognizes the URL fragment of the Raft lab, without loading the lab.

export const isLabLink = (fragment: string): boolean =>
  new URLSearchParams(fragment.slice(1)).has('lab');
