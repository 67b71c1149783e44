// The network of two sites, made of network namespaces. Needs root.
//
//   berlin-desk --- berlin ===== link ===== lyon --- lyon-desk
//                       \                  /
//                        the calling script
//
// A site's namespace holds its servers, and its desk is a user's workstation. The calling script reaches the servers
// of both sites even while the link is cut, but forwards nothing. It must be in its own network namespace.

import { execFileSync } from "node:child_process";
import { atExit } from "../process.mjs";

const SUBNETS = { berlin: "10.1", lyon: "10.2" };
const LINK = { berlin: "10.0.0.1", lyon: "10.0.0.2" };
const OTHER = { berlin: "lyon", lyon: "berlin" };
export const SITES = Object.keys(SUBNETS);

/** No interface has this hardware address, so frames that are sent to it are dropped. */
const UNUSED_MAC = "02:00:00:00:00:ff";
const linkMac = (site) => `02:00:00:00:00:0${LINK[site].at(-1)}`;

const namespace = (name) => `reelmesh-${name}`;
const ip = (command) => execFileSync("ip", command.split(" "), { stdio: ["ignore", "ignore", "inherit"] });
const ipIn = (name, command) => ip(name ? `-n ${namespace(name)} ${command}` : command);

/** The address of server `number` at `site`. */
export const addressAt = (site, number) => `${SUBNETS[site]}.0.${number}`;

/** The start of a command that runs on the servers of `site`, where the CLI has the permissions of a local user. */
export const onServer = (site) => ["ip", "netns", "exec", namespace(site)];

/** The start of a command that runs on a workstation at `site`. */
export const onDesk = (site) => ["ip", "netns", "exec", namespace(`${site}-desk`)];

/** The file of the namespace that holds the servers of `site`. */
export const namespaceFile = (site) => `/run/netns/${namespace(site)}`;

/** Creates a namespace that is deleted when the script ends. */
function addNamespace(name) {
  ip(`netns add ${namespace(name)}`);
  atExit(() => ip(`netns delete ${namespace(name)}`));
  ipIn(name, "link set lo up");
}

/** Connects two namespaces. Each end is `[namespace, interface, address]`; namespace `null` is that of the script. */
function connect(near, far) {
  ipIn(near[0], `link add ${near[1]} type veth peer name ${far[1]} netns ${namespace(far[0])}`);
  for (const [name, device, address] of [near, far]) {
    ipIn(name, `address add ${address}/24 dev ${device}`);
    ipIn(name, `link set ${device} up`);
  }
}

/** Creates both sites, each with the addresses of `servers` servers, and the link between them. */
export function createNetwork(servers) {
  ip("link set lo up");
  for (const [site, subnet] of Object.entries(SUBNETS)) {
    const desk = `${site}-desk`;
    addNamespace(site);
    addNamespace(desk);
    for (let number = 1; number <= servers; number += 1) ipIn(site, `address add ${addressAt(site, number)} dev lo`);
    connect([desk, "lan", `${subnet}.1.2`], [site, "lan", `${subnet}.1.1`]);
    for (const target of Object.values(SUBNETS)) ipIn(desk, `route add ${target}.0.0/16 via ${subnet}.1.1`);
    connect([null, site, `${subnet}.2.2`], [site, "script", `${subnet}.2.1`]);
    ip(`route add ${subnet}.0.0/24 via ${subnet}.2.1`);
    const [command, ...words] = [...onServer(site), "sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward"];
    execFileSync(command, words);
  }
  connect(["berlin", "wan", LINK.berlin], ["lyon", "wan", LINK.lyon]);
  for (const site of SITES) {
    ipIn(site, `link set wan address ${linkMac(site)}`);
    ipIn(site, `route add ${SUBNETS[OTHER[site]]}.0.0/16 via ${LINK[OTHER[site]]}`);
  }
  restoreLink();
}

const setNextHop = (site, mac) => ipIn(site, `neighbour replace ${LINK[OTHER[site]]} lladdr ${mac} dev wan`);

/** Drops all packets between the sites. As in a real outage, senders get no error and have to time out. */
export function cutLink() {
  for (const site of SITES) setNextHop(site, UNUSED_MAC);
}

export function restoreLink() {
  for (const site of SITES) setNextHop(site, linkMac(OTHER[site]));
}

/** Sends the traffic between the sites through `device`, which both have, and sets TCP's congestion control for it. */
export function routeLinkThrough(device, congestionControl) {
  for (const site of SITES) {
    // The sysctl of a namespace accepts only the algorithms that the whole machine allows; a route accepts all.
    const route = `route replace ${SUBNETS[OTHER[site]]}.0.0/16 congctl ${congestionControl}`;
    ipIn(site, `link set ${device} txqueuelen 20000 up`);
    ipIn(site, `${route} dev ${device} src ${addressAt(site, 1)}`);
    ipIn(`${site}-desk`, `${route} via ${SUBNETS[site]}.1.1`);
  }
}

/** Runs `action` while the workstation at `site` can't reach that site's first server, as in an office without a node. */
export async function withoutLocalNode(site, action) {
  const route = `unreachable ${addressAt(site, 1)}`;
  ipIn(`${site}-desk`, `route add ${route}`);
  try {
    return await action();
  } finally {
    ipIn(`${site}-desk`, `route delete ${route}`);
  }
}
