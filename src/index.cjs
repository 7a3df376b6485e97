/**
 * Entry point for test runners that have a `require` of their own, such as Jest. Their `require` cannot load ES modules,
 * so this file asks Node's own loader, outside the sandbox of the test.
 */
const { nodeProblem } = require('./node-version.cjs');

if (nodeProblem !== null) throw new Error(nodeProblem);
const load = require('node:vm').runInThisContext('process').getBuiltinModule('node:module').createRequire(__filename);
const { simulateWith } = load('../dist/src/api/simulate.js');

module.exports = {
  ...load('../dist/src/index.js'),
  // The sandbox has its own `process.env`, and its own classes for objects and arrays.
  simulate: async (lock, options) => JSON.parse(JSON.stringify(await simulateWith(process.env, lock, options))),
};
