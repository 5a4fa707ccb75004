// Exits with a clear error on a Node.js that is older than `engines` in package.json allows. It runs
// first in prepare.mjs and in the package's `bin`, so old versions must be able to parse it.
// Early releases of Node.js 26 leak memory in AbortSignal.any, and the tests run on none before this.
const [minMajor, minMinor] = [26, 15];
const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);

if (major < minMajor || (major === minMajor && minor < minMinor)) {
  console.error(
    `frontdesk: Node.js ${minMajor}.${minMinor} or later is required, but ${process.execPath} is ` +
      `${process.version}. Install it from https://nodejs.org.`,
  );
  process.exit(1);
}
