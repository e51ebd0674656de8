audit --if-lost zone=b --snapshot tests/compatibility/1ead4f7/dump.json -o json:
  ".": accepted domains drains drainsLeftOut findings groups ifLost levels pairs pairsLeftOut primaries retainedVolumes risk schema summary unknown unknownDatabases
  ".findings[]": cause domains group impact kind remedy severity takesQuorum text title
  ".findings[].remedy": commands field resource steps text
  ".findings[].remedy.steps[]": commands hints kind manual needsPerson text undo
  ".groups[]": basis canLose cluster countedAsLost dependsOn down levels lostByDeclared lostByPairs namespace outage part placed policy preset primary racks rule ruleIsGuess ruleReason serves size sizeSource unit unknown
  ".groups[].basis": assumedCopies canAsk check engine facts guess isAnswered needs otherRequirements requirement
  ".groups[].basis.facts[]": field origin text
  ".groups[].basis.requirement": name needed replicationFactor rule selector
  ".groups[].basis.requirement.selector": matchLabels
  ".groups[].levels[]": allowed domains feasible key lostBy maxMembers members mode
  ".groups[].levels[].members[]": domain members
  ".groups[].lostByPairs": count pairs
  ".groups[].primary": live node pod
  ".ifLost": assumed canAsk down groups hosts lost unknown unreadCharts
  ".ifLost.groups[]": canLose dependency group left lost needed outage placed
  ".levels[]": domains key nodes
  ".primaries": hosts ideal max total
  ".primaries.hosts[]": node primaries
  ".risk": copysets expectedLostOneHost expectedLostThreeHosts expectedLostTwoHosts groups hosts pAnyLostOneHost pAnyLostThreeHosts pAnyLostTwoHosts scatterWidthMax scatterWidthMean
  ".risk.pAnyLostThreeHosts": high low samples value
  ".summary": down findings groups guessed lostByOneDomain nodes pods unknown
  ".summary.findings": high info medium
  ".unknown": namespaces pods
why --snapshot tests/compatibility/1ead4f7/dump.json -o json:
  ".": down missingPods pods schema stopped
  ".pods[]": best down feasible groups namespace node nodes pod profile scheduler schema stages unblock zones
  ".pods[].stages[]": fitWithout plugin reasons refused
  ".pods[].stages[].reasons[]": nodes reason
  ".pods[].unblock[]": blockedBy cause change command nodes plugin steps warning
  ".pods[].unblock[].steps[]": commands kind text
  ".pods[].zones[]": feasible members nodes reasons zone
  ".pods[].zones[].reasons[]": nodes reason
why ledger-pxc-0 --snapshot tests/compatibility/1ead4f7/dump.json -o json:
  ".": avoided best down feasible groups namespace node nodes pod profile scheduler schema stages unblock zones
  ".avoided[]": nodes plugin reason
  ".best[]": node scores total
  ".best[].scores": NodeResourcesBalancedAllocation NodeResourcesFit PodTopologySpread TaintToleration
  ".stages[]": fitWithout plugin reasons refused
  ".stages[].reasons[]": nodes reason
  ".unblock[]": blockedBy cause change command nodes plugin steps warning
  ".zones[]": feasible members nodes reasons zone
  ".zones[].reasons[]": nodes reason
plan --snapshot tests/compatibility/1ead4f7/dump.json -o json:
  ".": after before cost databases moves remaining schema
  ".after": databases stops
  ".before": databases stops
  ".before.databases[]": domains name
  ".cost": byPerson byQuorate copiedBytes possiblePrimaryChanges primaryChanges
  ".moves[]": changesPrimary commands copiedBytes cordoned database from kind madeBy namespace partner pinned pod steps text to unknownVolumes until waits
  ".moves[].steps[]": commands hints kind manual needsPerson text undo
fix shop/queue --snapshot tests/compatibility/1ead4f7/dump.json -o json:
  ".": changes schema
  ".changes[]": accepted finding patch rejected
  ".changes[].finding": cause domains group impact kind remedy severity takesQuorum text title
  ".changes[].finding.remedy": commands field resource steps text
  ".changes[].finding.remedy.steps[]": commands hints kind manual needsPerson text undo
assumptions shop/queue --snapshot tests/compatibility/1ead4f7/dump.json -o json:
  ".": groups schema
  ".groups[]": basis canLose cluster countedAsLost dependsOn down levels lostByDeclared lostByPairs namespace outage part placed policy preset primary racks rule ruleIsGuess ruleReason serves size sizeSource unit unknown
  ".groups[].basis": assumedCopies canAsk check engine facts guess isAnswered needs otherRequirements requirement
  ".groups[].basis.facts[]": field origin text
  ".groups[].basis.requirement": name needed replicationFactor rule selector
  ".groups[].basis.requirement.selector": matchLabels
  ".groups[].levels[]": allowed domains feasible key lostBy maxMembers members mode
  ".groups[].levels[].members[]": domain members
  ".groups[].lostByPairs": count pairs
check --snapshot tests/compatibility/1ead4f7/dump.json -o json:
  ".": checks schema
  ".checks[]": command name state steps text
what-if lose zone=b --snapshot tests/compatibility/1ead4f7/dump.json -o json:
  ".": assumed canAsk down groups hosts lost members nodes nodesToRebuild schema unknown unknownDatabases unreadCharts
  ".groups[]": canLose dependency group left lost needed outage placed
  ".members[]": groups losesData node outcome pod preempts reason
  ".nodes": add copiesLeft firstPending isSafe obstacle pending refusal stoppedBy unknown
  ".nodes.add[]": count like pool zone
  ".nodes.obstacle": kind level
  ".nodes.stoppedBy": level name
  ".nodesToRebuild": add copiesLeft firstPending isSafe obstacle pending refusal stoppedBy unknown
  ".nodesToRebuild.add[]": count like pool zone
  ".nodesToRebuild.obstacle": kind level
  ".nodesToRebuild.stoppedBy": level name
what-if drain b1 --snapshot tests/compatibility/1ead4f7/dump.json -o json:
  ".": accepted alreadyDown deniedBy dependsOnChance interrupted losesData mayAddNode mayBePreempted mayBlock mayComplete mayStop nodes now ordersLimitedTo pendingBecause pendingMembers preempted schema stoppedBy stops unhealthy unknown unknownBudgets unknownDatabases unknownReturns waits waitsForUnsealing wiped withoutSafeRoom
  ".nodes[]": blocked node notReady steps
  ".nodes[].steps[]": members otherPods pending replacedPrimaries
  ".now": down unknown unreadCharts
simulate simulations/quickstart -o json:
  ".": atRisk claims compare databases decisionsHash defaults degraded fragile ignored leftOut lost neverStarted nodesUsed pending placed pods primaries profile quorumsLostByOneDomain refusedPolicies risk runs schema seed simulation strategy unknown unknownDatabases utilisation verdict warnings
  ".compare[]": atRisk databases degraded fragile lost name neverStarted nodesUsed pending placed primaries profile quorumsLostByOneDomain risk unknown unknownDatabases utilisation
  ".compare[].degraded[]": feasible group level
  ".compare[].lost[]": domain group level
  ".compare[].primaries": ideal max total
  ".compare[].risk": copysets expectedLostOneHost expectedLostThreeHosts expectedLostTwoHosts groups hosts pAnyLostOneHost pAnyLostThreeHosts pAnyLostTwoHosts scatterWidthMax scatterWidthMean
  ".compare[].risk.pAnyLostThreeHosts": high low samples value
  ".compare[].utilisation": cpu memory
  ".compare[].utilisation.cpu": allocatable percent requested
  ".compare[].utilisation.memory": allocatable percent requested
  ".degraded[]": feasible group level
  ".lost[]": domain group level
  ".pods[]": name namespace node refusals
  ".primaries": ideal max total
  ".risk": copysets expectedLostOneHost expectedLostThreeHosts expectedLostTwoHosts groups hosts pAnyLostOneHost pAnyLostThreeHosts pAnyLostTwoHosts scatterWidthMax scatterWidthMean
  ".risk.pAnyLostThreeHosts": high low samples value
  ".runs[]": claims decisionsHash degraded lost name nodes pending placed primaries quorumsLostByOneDomain risk spread steps utilisation virtualSeconds
  ".runs[].claims": bound failures pending provisioned
  ".runs[].degraded[]": feasible group level
  ".runs[].lost[]": domain group level
  ".runs[].primaries": ideal max total
  ".runs[].risk": copysets expectedLostOneHost expectedLostThreeHosts expectedLostTwoHosts groups hosts pAnyLostOneHost pAnyLostThreeHosts pAnyLostTwoHosts scatterWidthMax scatterWidthMean
  ".runs[].risk.pAnyLostThreeHosts": high low samples value
  ".runs[].spread[]": levels namespace placed workload
  ".runs[].spread[].levels": host rack zone
  ".runs[].spread[].levels.host": domains max
  ".runs[].spread[].levels.rack": domains max
  ".runs[].spread[].levels.zone": domains max
  ".runs[].utilisation": cpu memory
  ".runs[].utilisation.cpu": allocatable percent requested
  ".runs[].utilisation.memory": allocatable percent requested
  ".utilisation": cpu memory
  ".utilisation.cpu": allocatable percent requested
  ".utilisation.memory": allocatable percent requested
simulate --demo --seeds 1..3 -o json:
  ".": inputHash runs schema seeds simulation strategies summary unsafeSeeds verdict
  ".runs[]": figures profile seed
  ".runs[].figures": atRisk databases degraded fragile lostByTwoHostsPpm neverStarted nodesUsed pending primariesMax quorumsLostByOneDomain unknown zones
  ".seeds": end start
  ".summary": atRisk databases degraded fragile lostByTwoHostsPpm neverStarted nodesUsed pending primariesMax quorumsLostByOneDomain unknown zones
  ".summary.atRisk[]": max median min profile sum
  ".summary.databases[]": max median min profile sum
  ".summary.degraded[]": max median min profile sum
  ".summary.fragile[]": max median min profile sum
  ".summary.lostByTwoHostsPpm[]": max median min profile sum
  ".summary.neverStarted[]": max median min profile sum
  ".summary.nodesUsed[]": max median min profile sum
  ".summary.pending[]": max median min profile sum
  ".summary.primariesMax[]": max median min profile sum
  ".summary.quorumsLostByOneDomain[]": max median min profile sum
  ".summary.unknown[]": max median min profile sum
  ".summary.zones[]": max median min profile sum
  ".unsafeSeeds": database parity
presets -o json:
  "[]": customResource defaultPlacement fixture name note parts release schedulerField source title verified
  "[].customResource": group health kind plural size
  "[].parts[]": allOwned claims cluster coordinated copies copiesApartBy copiesFrom election elections engine firstConsumers holdsShards initialPrimary initialPrimaryLabel match member name needed needsNoBudget pairedByOrdinal part promotes rack remedy replicationFactor restart role rule rules size stopHook synchronous voters why
  "[].parts[].claims": matchExpressions matchLabels
  "[].parts[].claims.matchExpressions[]": key operator
  "[].parts[].claims.matchLabels": app
  "[].parts[].copies": basis source text
  "[].parts[].copiesFrom": apartBy needed replicationFactor resource
  "[].parts[].copiesFrom.resource": group kind plural
  "[].parts[].elections[]": election field
  "[].parts[].firstConsumers": matchExpressions matchLabels
  "[].parts[].firstConsumers.matchExpressions[]": key operator
  "[].parts[].firstConsumers.matchLabels": app
  "[].parts[].initialPrimaryLabel": key value
  "[].parts[].match": matchExpressions matchLabels
  "[].parts[].match.matchExpressions[]": key operator values
  "[].parts[].match.matchLabels": app application component controller etcd kind role technology tier
  "[].parts[].remedy": antiAffinity awaitsPendingPods budget edit inherited labelled object onlyOddSizes ownHosts promotedBy racks replace replicas resizes schedulerName spread
  "[].parts[].remedy.budget": awaitsReplicas bypassedBy how howIfSingle movesPrimary operator releasesRack restartsSingle setting switchesOnce writtenBack
  "[].parts[].remedy.budget.bypassedBy": app
  "[].parts[].remedy.budget.setting": field note value
  "[].parts[].remedy.budget.setting.value": maxUnavailable
  "[].parts[].remedy.inherited": from unless
  "[].parts[].remedy.inherited.from": antiAffinity object replicas schedulerName spread
  "[].parts[].remedy.inherited.from.object": group kind
  "[].parts[].remedy.inherited.from.spread": field
  "[].parts[].remedy.object": group kind name
  "[].parts[].remedy.ownHosts": field value weight
  "[].parts[].remedy.replace": afterwards by caughtUp caution cautionForFirst commands copied how movesData renamed source tested wait
  "[].parts[].remedy.replace.caughtUp": command why
  "[].parts[].remedy.spread": field note value
  "[].parts[].remedy.spread.value": maxSkew preferredDuringSchedulingIgnoredDuringExecution topologyKey whenUnsatisfiable
  "[].parts[].remedy.spread.value.preferredDuringSchedulingIgnoredDuringExecution[]": podAffinityTerm weight
  "[].parts[].remedy.spread.value.preferredDuringSchedulingIgnoredDuringExecution[].podAffinityTerm": labelSelector topologyKey
  "[].parts[].remedy.spread.value[]": labelSelector maxSkew topologyKey whenUnsatisfiable
  "[].parts[].remedy.spread.value[].labelSelector": matchLabels
  "[].parts[].remedy.spread.value[].labelSelector.matchLabels": app
  "[].parts[].role": key primary
  "[].parts[].rules[]": field rule
  "[].parts[].size": field more name plus resource
  "[].parts[].size.resource": group kind plural
  "[].parts[].synchronous": mode replicas strict unless
  "[].parts[].voters": matchExpressions matchLabels
  "[].parts[].voters.matchExpressions[]": key operator values
  "[].schedulerField": field fields none note onlyNew
presets engines -o json:
  "[]": election images name tested title
version -o json:
  ".": schema version
why etcd-2 --snapshot tests/compatibility/9183ded6/waiting.json -o json:
  ".": best down feasible groups namespace node nodes pod profile scheduler schema stages taken unblock zones
  ".best[]": node scores total
  ".best[].scores": CopysetWidth NodeResourcesBalancedAllocation NodeResourcesFit QuorumSpread TaintToleration VolumeBinding
  ".stages[]": fitWithout plugin reasons refused
  ".stages[].reasons[]": nodes reason
  ".taken": level members
  ".taken.members": b
  ".unblock[]": blockedBy cause change command nodes plugin steps warning
  ".unblock[].steps[]": commands kind text
  ".zones[]": feasible members nodes reasons zone
  ".zones[].reasons[]": nodes reason
audit --snapshot tests/compatibility/9183ded6/answers.json -o json:
  ".": accepted domains drains drainsLeftOut findings groups levels pairs pairsLeftOut primaries retainedVolumes risk schema summary unknown unknownDatabases
  ".findings[]": cause domains group impact kind remedy severity takesQuorum text title
  ".findings[].remedy": commands field resource steps text
  ".findings[].remedy.steps[]": commands kind text
  ".groups[]": basis canLose cluster countedAsLost dependsOn down levels lostByDeclared lostByPairs namespace outage part placed policy preset primary racks rule ruleIsGuess ruleReason serves size sizeSource unit unknown
  ".groups[].basis": assumedCopies canAsk check engine facts guess isAnswered needs otherRequirements requirement
  ".groups[].basis.facts[]": field origin text
  ".groups[].basis.requirement": name pods rule
  ".groups[].levels[]": allowed domains feasible key lostBy maxMembers members mode
  ".groups[].levels[].members[]": domain members
  ".groups[].lostByPairs": count pairs
  ".groups[].primary": live node pod
  ".levels[]": domains key nodes
  ".primaries": hosts ideal max total
  ".primaries.hosts[]": node primaries
  ".risk": copysets expectedLostOneHost expectedLostThreeHosts expectedLostTwoHosts groups hosts pAnyLostOneHost pAnyLostThreeHosts pAnyLostTwoHosts scatterWidthMax scatterWidthMean
  ".risk.pAnyLostThreeHosts": high low samples value
  ".summary": down findings groups guessed lostByOneDomain nodes pods unknown
  ".summary.findings": critical info
  ".unknown": namespaces pods
plan --snapshot tests/compatibility/9183ded6/answers.json -o json:
  ".": after before cost databases moves remaining schema
  ".after": databases stops
  ".before": databases stops
  ".before.databases[]": domains name
  ".cost": byPerson byQuorate copiedBytes possiblePrimaryChanges primaryChanges
  ".moves[]": changesPrimary commands copiedBytes cordoned database from kind madeBy namespace partner pinned pod steps text to unknownVolumes until waits
  ".moves[].steps[]": commands kind text
simulate tests/compatibility/9183ded6/short.yaml --compare quorate,kube-scheduler -o json:
  ".": atRisk claims compare databases decisionsHash defaults degraded fragile ignored leftOut lost neverStarted nodesUsed pending placed pods primaries profile quorumsLostByOneDomain refusedPolicies risk runs schema seed simulation strategy unknown unknownDatabases utilisation verdict warnings
  ".claims[]": class name namespace provisioned reachedFrom reason volume
  ".compare[]": atRisk databases degraded fragile lost name neverStarted nodesUsed pending placed primaries profile quorumsLostByOneDomain risk unknown unknownDatabases utilisation
  ".compare[].primaries": ideal max total
  ".compare[].risk": copysets expectedLostOneHost expectedLostThreeHosts expectedLostTwoHosts groups hosts pAnyLostOneHost pAnyLostThreeHosts pAnyLostTwoHosts scatterWidthMax scatterWidthMean
  ".compare[].risk.pAnyLostThreeHosts": high low samples value
  ".compare[].utilisation": cpu memory
  ".compare[].utilisation.cpu": allocatable percent requested
  ".compare[].utilisation.memory": allocatable percent requested
  ".pods[]": name namespace node refusals
  ".primaries": ideal max total
  ".risk": copysets expectedLostOneHost expectedLostThreeHosts expectedLostTwoHosts groups hosts pAnyLostOneHost pAnyLostThreeHosts pAnyLostTwoHosts scatterWidthMax scatterWidthMean
  ".risk.pAnyLostThreeHosts": high low samples value
  ".runs[]": claims decisionsHash degraded lost name nodes pending placed primaries quorumsLostByOneDomain risk spread steps utilisation virtualSeconds
  ".runs[].claims": bound failures pending provisioned
  ".runs[].primaries": ideal max total
  ".runs[].risk": copysets expectedLostOneHost expectedLostThreeHosts expectedLostTwoHosts groups hosts pAnyLostOneHost pAnyLostThreeHosts pAnyLostTwoHosts scatterWidthMax scatterWidthMean
  ".runs[].risk.pAnyLostThreeHosts": high low samples value
  ".runs[].spread[]": levels namespace placed workload
  ".runs[].spread[].levels": host zone
  ".runs[].spread[].levels.host": domains max
  ".runs[].spread[].levels.zone": domains max
  ".runs[].utilisation": cpu memory
  ".runs[].utilisation.cpu": allocatable percent requested
  ".runs[].utilisation.memory": allocatable percent requested
  ".utilisation": cpu memory
  ".utilisation.cpu": allocatable percent requested
  ".utilisation.memory": allocatable percent requested
what-if add simulations/etcd.yaml --count 9 --snapshot tests/compatibility/9183ded6/short.yaml -o json:
  ".": closedZones count defaults leftOut nodes onlyZone pendingBefore schema verdict warnings
  ".nodes": add copiesLeft firstPending isSafe obstacle pending refusal stoppedBy unknown
  ".nodes.add[]": count like pool zone
plan --snapshot tests/compatibility/53e1ed0b/rebuild.json -o json:
  ".": after before cost databases moves remaining schema
  ".after": databases stops
  ".after.databases[]": domains name
  ".before": databases stops
  ".before.databases[]": domains name
  ".cost": byPerson byQuorate copiedBytes possiblePrimaryChanges primaryChanges
  ".moves[]": changesPrimary commands copiedBytes cordoned database from kind madeBy namespace partner pinned pod steps text to unknownVolumes until waits
  ".moves[].steps[]": commands kind namespace pod text to
  ".remaining[]": because commands database domains remedy steps
  ".remaining[].steps[]": commands kind text
bench tests/compatibility/53e1ed0b/bench.yaml --seeds 2 -o json:
  ".": clusters loadPercent schema seeds situations strategies verdict
  ".clusters[]": databases defaults leftOut name neverSafe nodes notOrdered runs unknown warnings
  ".clusters[].databases[]": name pods
  ".clusters[].runs[]": figures orders seed strategy
  ".clusters[].runs[].figures": badAtLoad databasesOnBusiestHost decisionP50Microseconds decisionP99Microseconds decisions decisionsPerSecond fatalPairsPpm fitSafely loadPpm neverSafe neverSafeAtLoad orders pending primariesOnBusiestHost safeAtLoad unsafe
  ".clusters[].runs[].orders[]": like loadPpm nodes state
  ".seeds": end start
bench core --nodes 9 --pods 9 --placed 9 -o json:
  ".": bound decisionsHash distinctLabelSets full latencyP50Microseconds latencyP99Microseconds nodes placed pods podsPerSecond schema seconds shape
replay tests/compatibility/53e1ed0b/recording.jsonl -o json:
  ".": advances cutShort decisionsHash divergence effects events recordedBy schema
check-config config/quorate.yaml -o json:
  ".": leaderElection notices podInitialBackoffSeconds podMaxBackoffSeconds profiles schema
  ".leaderElection": leaseDurationSeconds renewDeadlineSeconds resourceName resourceNamespace retryPeriodSeconds
  ".profiles[]": args bind filter notices postFilter preBind preEnqueue queueSort reserve schedulerName score unsupported
  ".profiles[].score[]": name weight
check-config tests/compatibility/d8f43412/extenders.yaml -o json:
  ".": extenders leaderElection notices podInitialBackoffSeconds podMaxBackoffSeconds profiles schema
  ".profiles[]": args bind filter notices postFilter preBind preEnqueue queueSort reserve schedulerName score unsupported
  ".profiles[].args": NodeResourcesFit
  ".profiles[].args.NodeResourcesFit": ignoredResources
  ".profiles[].score[]": name weight
simulate tests/compatibility/c62d7c62/full-zone.yaml --why etcd-0-2 -o json:
  ".": best down feasible groups namespace node nodes pod profile scheduler schema stages taken unblock unsafe zones
  ".best[]": node scores total
  ".best[].scores": CopysetWidth NodeResourcesBalancedAllocation NodeResourcesFit PodTopologySpread QuorumSpread TaintToleration VolumeBinding
  ".stages[]": fitWithout plugin reasons refused
  ".stages[].reasons[]": nodes reason
  ".taken": level members
  ".unsafe": domain feasible isCertain level reasons safe
  ".unsafe.reasons[]": nodes reason
  ".zones[]": feasible members nodes reasons zone
  ".zones[].reasons[]": nodes reason
plan --snapshot tests/compatibility/c62d7c62/failover.json -o json:
  ".": after before cost databases moves remaining schema unknown
  ".after": databases stops
  ".before": databases stops
  ".cost": byPerson byQuorate copiedBytes possiblePrimaryChanges primaryChanges
audit --snapshot tests/compatibility/c62d7c62/dump.json --accept tests/compatibility/c62d7c62/accept.txt -o json:
  ".": accepted domains drains drainsLeftOut findings groups levels pairs pairsLeftOut primaries retainedVolumes risk schema summary unknown unknownDatabases
  ".accepted[]": cause domains group impact kind reason remedy severity takesQuorum text title
  ".accepted[].remedy": commands field resource steps text
  ".accepted[].remedy.steps[]": commands hints kind manual needsPerson text undo
  ".findings[]": cause domains group impact kind remedy severity takesQuorum text title
  ".findings[].remedy": commands field resource steps text
  ".findings[].remedy.steps[]": commands kind text
  ".groups[]": basis canLose cluster countedAsLost dependsOn down levels lostByDeclared lostByPairs namespace outage part placed policy preset primary racks rule ruleIsGuess ruleReason serves size sizeSource unit unknown
  ".groups[].basis": assumedCopies canAsk check engine facts guess isAnswered needs otherRequirements requirement
  ".groups[].basis.facts[]": field origin text
  ".groups[].basis.requirement": name needed replicationFactor rule selector
  ".groups[].basis.requirement.selector": matchLabels
  ".groups[].levels[]": allowed domains feasible key lostBy maxMembers members mode
  ".groups[].levels[].members[]": domain members
  ".groups[].lostByPairs": count pairs
  ".groups[].primary": live node pod
  ".levels[]": domains key nodes
  ".primaries": hosts ideal max total
  ".primaries.hosts[]": node primaries
  ".risk": copysets expectedLostOneHost expectedLostThreeHosts expectedLostTwoHosts groups hosts pAnyLostOneHost pAnyLostThreeHosts pAnyLostTwoHosts scatterWidthMax scatterWidthMean
  ".risk.pAnyLostThreeHosts": high low samples value
  ".summary": down findings groups guessed lostByOneDomain nodes pods unknown
  ".summary.findings": info medium
  ".unknown": namespaces pods
what-if upgrade tests/compatibility/0d72ada3/obstacle.json --accept tests/compatibility/0d72ada3/accept.txt -o json:
  ".": cordoned deadlines deletedPods deniedBy interrupted nodes now obstacles orders ordersLimited outcome pendingPods rebooting replace replaced replacement replacingPlatform schema steps unhealthy unknown unknownBudgets unknownReturns wiped
  ".now": down unknown unreadCharts
  ".obstacles[]": accepted because database kind lossAccepted nodes object order remedy
  ".steps[]": blocked node notReady steps
  ".steps[].blocked[]": because blockedBy node
  ".steps[].steps[]": members otherPods pending replacedPrimaries
what-if upgrade tests/compatibility/0d72ada3/replaced.json -o json:
  ".": cordoned deadlines deletedPods deniedBy interrupted nodes now obstacles orders ordersLimited outcome pendingPods rebooting replace replaced replacement replacingPlatform schema steps unhealthy unknown unknownBudgets unknownReturns wiped
  ".now": down unknown unreadCharts
  ".replacement": cordoned deadlines deletedPods deniedBy interrupted nodes now obstacles orders ordersLimited outcome pendingPods rebooting replace replaced replacement replacingPlatform steps unhealthy unknown unknownBudgets unknownReturns wiped
  ".replacement.deadlines[]": after forces platform stops
  ".replacement.now": down unknown unreadCharts
  ".replacement.obstacles[]": accepted because database kind lossAccepted nodes object order remedy
  ".replacement.steps[]": blocked node notReady steps
  ".replacement.steps[].blocked[]": because blockedBy node
  ".replacement.steps[].steps[]": members otherPods pending replacedPrimaries
  ".steps[]": blocked node notReady steps
  ".steps[].steps[]": members otherPods pending replacedPrimaries
what-if upgrade tests/compatibility/1ead4f7/dump.json -o json:
  ".": cordoned deadlines deletedPods deniedBy interrupted nodes now obstacles orders ordersLimited outcome pendingPods rebooting replace replaced replacement replacingPlatform schema steps unhealthy unknown unknownBudgets unknownReturns wiped
  ".now": down unknown unreadCharts
  ".obstacles[]": accepted because database kind lossAccepted object order remedy
  ".steps[]": blocked node notReady steps
  ".steps[].steps[]": members otherPods pending replacedPrimaries
