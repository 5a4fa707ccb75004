// Exits with a clear error on a Node.js that is older than `engines` in package.json allows. It runs
// first in prepare.mjs and in the package's `bin`, so old versions must be able to parse it.
const minMajor = 26;

if (parseInt(process.versions.node, 10) < minMajor) {
  console.error(
    `frontdesk: Node.js ${minMajor} or later is required, but ${process.execPath} is ` +
      `${process.version}. Install it from https://nodejs.org.`,
  );
  process.exit(1);
}
