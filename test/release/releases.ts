/** The commit of the last release, with which the tests and the benchmarks compare this build. */
export const lastRelease = '8bc954d41';

/** The first commit that writes format 3. It has a recorded data directory, as the releases do. */
export const firstOfFormat3 = 'e0ed3885e';

/** The releases of formats 2 and 3. Each has a recorded data directory in test/store/upgrade. */
export const releases = [
  '3bf1aeac',
  '2733fdb1',
  'c5eb6fc0',
  '6a4228fd',
  'e6d70b6f',
  'f2188568',
  '31766d5b',
  '12faba05',
  '8d5ad49d',
  '2d926e4a',
  'f4a24f27',
  'dbc38c73',
  'ae6c99b95',
  lastRelease,
];
