/** The output that confirms a step's text, by lesson and step, in a terminal and in the playground. */
export const storageOutputs = {
  '4.3': /serverside-applied/,
  '4.5': /conflict with "ci"/,
  '5.9': /(?:put at revision.*){3}delete at revision/s,
  '15.4': /labeled.*database space exceeded/s,
  '15.5': /database space exceeded/,
  '15.9': /configmap\/bulk labeled/,
  '16.7': /"pin":"MzE0MTU5"/,
  '16.8': /pin: MzE0MTU5/,
  '17.1': /RAFT INDEX/,
  '17.6': /is unhealthy/,
  '17.7': /no leader|timed out/,
  '17.8': /Healing member-1, member-2 and member-3\./,
  '17.9': /steady +1\/1 +Running +0 /,
  '18.3': /unhealthy cluster/,
  '18.4': /removed from cluster/,
  '18.5': /ETCD_INITIAL_CLUSTER_STATE="existing"/,
  '18.8': /promoted in cluster/,
};

/** The text of the table below the diagram after a step. It has no space between its cells. */
export const monitorTexts = {
  '4.3': /managedFields\d+color: redci: \S+f:color[^ ]+$/,
  '4.6': /color: blueops: [^ ]+$/,
  '15.4': /NOSPACE/,
  '15.6': /member-1[3-9][.\d]* MB1[.\d]* MB/,
  '15.7': /member-11[.\d]* MB.*NOSPACE/,
  '15.8': /(?:none.*){3}/,
  '16.3': /"pin":"MzE0MTU5"/,
  '16.4': /"pin":"MzE0MTU5".*k8s:enc:secretbox:v1:key1:/,
  '16.5': /bytes\d+k8s:enc:/,
  '17.4': /▲ \d{3,} ms/,
  '17.5': /▲ 0/,
  '18.4': /2 voters, so a quorum is 2/,
  '18.5': /learner, unstarted/,
  '18.8': /3 voters, so a quorum is 2/,
};
