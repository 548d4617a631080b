#!/usr/bin/env node
// The benchmark driver for node-redlock. See bench/peer_client.h for its protocol.

import process from "node:process";
import { createInterface } from "node:readline";
import { Redis } from "ioredis";
import Redlock from "redlock";

const TTL_MS = 10_000;

/**
 * Returns the samples of the pairs that finish before `end`.
 * @param {Redlock} locks
 * @param {string} resource
 * @param {bigint} end
 * @returns {Promise<bigint[]>}
 */
async function repeatPairs(locks, resource, end) {
  /** @type {bigint[]} */
  const samples = [];
  for (;;) {
    const start = process.hrtime.bigint();
    const lock = await locks.acquire([resource], TTL_MS);
    const granted = process.hrtime.bigint();
    await lock.release();
    const now = process.hrtime.bigint();
    if (now >= end) return samples;
    samples.push(granted - start, now - start);
  }
}

const [inFlight, ...ports] = process.argv.slice(2).map(Number);
if (!(inFlight >= 1) || ports.length === 0) {
  process.stderr.write("usage: node-redlock.js IN_FLIGHT PORT...\n");
  process.exit(64);
}

// Auto-pipelining helps concurrent commands, but only delays a single one.
const enableAutoPipelining = inFlight > 1;
const clients = ports.map((port) => new Redis(port, "127.0.0.1", { enableAutoPipelining }));
const locks = new Redlock(clients);
const resources = Array.from({ length: inFlight }, (_, i) => `node-redlock/${i}`);

for await (const microseconds of createInterface({ input: process.stdin })) {
  const end = process.hrtime.bigint() + BigInt(microseconds) * 1000n;
  const samples = await Promise.all(resources.map((name) => repeatPairs(locks, name, end)));
  process.stdout.write(`${samples.flat().join(" ")}\n`);
}
for (const client of clients) client.disconnect();
