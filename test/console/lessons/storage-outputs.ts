/** The output that confirms a step's text, by lesson and step, in a terminal and in the playground. */
export const storageOutputs = {
  '13.1': /version 1.*managedFields.*manager: ci.*f:color/s,
  '13.2': /serverside-applied.*version 1/s,
  '13.3': /conflict with "ci"/,
  '13.4': /version 2.*manager: ops.*color: blue/s,
  '14.3': /deletionTimestamp: /,
  '14.5': /(?:put at revision \d+\s*){3}delete at revision/,
  '15.2': /labeled.*database space exceeded/s,
  '15.3': /database space exceeded.*alarm NOSPACE/s,
  '15.4': /Compacted.*file [3-9][.\d]* MB +in use 1[.\d]* MB/s,
  '15.5': /file 1[.\d]* MB.*alarm NOSPACE/,
  '15.6': /no alarm\s*configmap\/bulk labeled/,
  '16.1': /"pin":"MzE0MTU5"/,
  '16.2': /now encrypted.*"pin":"MzE0MTU5"/s,
  '16.3': /replaced.*"pin":"MzE0MTU5".*k8s:enc:secretbox:v1:key1:/s,
  '16.4': /no alarm\s*revision \d+, \d+ bytes:\s*k8s:enc:/,
  '16.5': /"pin":"MzE0MTU5"\s*pin: MzE0MTU5/,
};
