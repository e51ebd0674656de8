// What stops if domains fail. The same rules as `quorate audit --if-lost`.

/** What the failure of these domains does. */
function outcomeOf(placement, domains) {
  const failed = new Set(domains.flatMap((domain) => domain.hosts));
  failedWith(placement.map, domains).forEach((host) => failed.add(host));
  const lost = placement.map.databases.map(() => 0);
  const units = new Map();
  for (const host of failed) {
    for (const { database, unit, isLost } of placement.members[host]) {
      if (isLost) continue;
      if (!units.has(database)) units.set(database, new Set());
      units.get(database).add(unit);
    }
  }
  units.forEach((those, database) => (lost[database] = those.size));
  return {
    failed,
    lost,
    /** Whether the database works now and would stop, also for lack of another one. */
    stops(index) {
      const { databases } = placement.map;
      const { isDown, dependsOn } = databases[index];
      const needed = [index, ...dependsOn.flatMap((name) => placement.places.get(name) ?? [])];
      return !isDown && needed.some((one) => lost[one] > databases[one].canLose);
    },
  };
}

/** The hosts that depend on declared domains. Two redundant power feeds only matter together. */
function failedWith({ declared, dependencies = [] }, domains) {
  const failed = new Set(domains.flatMap(({ declared }) => declared ?? []));
  const fails = ({ requires, on }) => {
    const lost = on.filter((index) => failed.has(index)).length;
    return lost > 0 && (requires === "all" || lost === on.length);
  };
  let before;
  do {
    before = failed.size;
    declared.forEach((domain, index) => fails(domain) && failed.add(index));
  } while (failed.size > before);
  return dependencies.filter(fails).flatMap(({ hosts }) => hosts);
}
