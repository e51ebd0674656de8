audit --if-lost zone=b --snapshot simulations/demo --output json:
  ".": accepted domains drains findings groups ifLost levels pairs pairsLeftOut primaries risk schema summary unknown
  ".findings[]": domains group kind remedy severity takesQuorum text
  ".findings[].remedy": commands field resource text
  ".groups[]": canLose cluster levels lostByDeclared lostByPairs namespace part placed policy preset primary racks rule ruleIsGuess ruleReason size sizeSource unit
  ".groups[].levels[]": allowed domains feasible key lostBy maxMembers members mode
  ".groups[].levels[].members[]": domain members
  ".groups[].lostByPairs": count pairs
  ".groups[].primary": live node pod
  ".ifLost": groups hosts lost
  ".ifLost.groups[]": canLose group lost placed
  ".levels[]": domains key nodes
  ".primaries": hosts ideal max total
  ".primaries.hosts[]": node primaries
  ".risk": copysets expectedLostOneHost expectedLostThreeHosts expectedLostTwoHosts groups hosts pAnyLostOneHost pAnyLostThreeHosts pAnyLostTwoHosts scatterWidthMax scatterWidthMean
  ".risk.pAnyLostThreeHosts": high low samples value
  ".summary": findings groups guessed lostByOneDomain nodes pods
  ".unknown": namespaces pods
why --snapshot simulations/demo --output json:
  ".": pods schema
  ".pods[]": best feasible groups namespace node nodes pod profile schema stages unblock zones
  ".pods[].stages[]": fitWithout plugin reasons refused
  ".pods[].stages[].reasons[]": nodes reason
  ".pods[].unblock[]": cause change command nodes plugin
  ".pods[].zones[]": feasible members nodes reasons zone
  ".pods[].zones[].reasons[]": nodes reason
why ledger-pxc-0 --snapshot simulations/demo --output json:
  ".": best feasible groups namespace node nodes pod profile schema stages unblock zones
  ".best[]": node scores total
  ".stages[]": fitWithout plugin reasons refused
  ".stages[].reasons[]": nodes reason
  ".zones[]": feasible members nodes reasons zone
  ".zones[].reasons[]": nodes reason
plan --snapshot simulations/demo --output json:
  ".": after before databases moves remaining schema
  ".after": databases stops
  ".before": databases stops
  ".before.databases[]": domains name
  ".moves[]": commands cordoned database from namespace pinned pod text to unknownVolumes until waits
fix billing/ledger/pxc --snapshot simulations/demo --output json:
  ".": changes schema
  ".changes[]": accepted finding patch rejected
  ".changes[].finding": domains group kind remedy severity takesQuorum text
  ".changes[].finding.remedy": commands field resource text
check --snapshot simulations/demo --output json:
  ".": checks schema
  ".checks[]": command name state text
what-if lose zone=b --snapshot simulations/demo --output json:
  ".": groups hosts lost schema
  ".groups[]": canLose group lost placed
what-if drain b1 --snapshot simulations/demo --output json:
  ".": interrupted nodes schema stops
  ".nodes[]": blocked node steps
  ".nodes[].steps[]": members otherPods pending replacedPrimaries
simulate simulations/quickstart --output json:
  ".": claims compare decisionsHash degraded ignored lost pending placed pods primaries profile quorumsLostByOneDomain refusedPolicies risk runs schema seed simulation
  ".compare[]": degraded lost pending placed primaries profile quorumsLostByOneDomain risk
  ".compare[].degraded[]": feasible group level
  ".compare[].lost[]": domain group level
  ".compare[].primaries": ideal max total
  ".compare[].risk": copysets expectedLostOneHost expectedLostThreeHosts expectedLostTwoHosts groups hosts pAnyLostOneHost pAnyLostThreeHosts pAnyLostTwoHosts scatterWidthMax scatterWidthMean
  ".compare[].risk.pAnyLostThreeHosts": high low samples value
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
check-config config/quorate.yaml --output json:
  ".": leaderElection notices podInitialBackoffSeconds podMaxBackoffSeconds profiles schema
  ".leaderElection": leaseDurationSeconds renewDeadlineSeconds resourceName resourceNamespace retryPeriodSeconds
  ".profiles[]": args bind filter notices postFilter preBind preEnqueue queueSort reserve schedulerName score unsupported
  ".profiles[].score[]": name weight
presets --output json:
  "[]": customResource defaultPlacement fixture name note parts release schedulerField source title verified
  "[].customResource": group kind plural size
  "[].parts[]": allOwned claims cluster copiesApartBy firstConsumers initialPrimary initialPrimaryLabel match member name needed part rack remedy replicationFactor role rule rules size synchronous voters why
  "[].parts[].claims": matchExpressions matchLabels
  "[].parts[].claims.matchExpressions[]": key operator
  "[].parts[].claims.matchLabels": app
  "[].parts[].firstConsumers": matchExpressions matchLabels
  "[].parts[].firstConsumers.matchExpressions[]": key operator
  "[].parts[].firstConsumers.matchLabels": app
  "[].parts[].initialPrimaryLabel": key value
  "[].parts[].match": matchExpressions matchLabels
  "[].parts[].match.matchExpressions[]": key operator values
  "[].parts[].match.matchLabels": app application component controller kind role technology tier
  "[].parts[].remedy": budget edit labelled object racks replace replicas schedulerName spread
  "[].parts[].remedy.budget": how movesPrimary setting writtenBack
  "[].parts[].remedy.budget.setting": field value
  "[].parts[].remedy.object": group kind name
  "[].parts[].remedy.replace": afterwards by commands copied how movesData renamed wait
  "[].parts[].remedy.spread": field note value
  "[].parts[].remedy.spread.value[]": labelSelector maxSkew topologyKey whenUnsatisfiable
  "[].parts[].remedy.spread.value[].labelSelector": matchLabels
  "[].parts[].remedy.spread.value[].labelSelector.matchLabels": app
  "[].parts[].role": key primary
  "[].parts[].rules[]": field rule
  "[].parts[].size": field more name plus resource
  "[].parts[].size.resource": group kind plural
  "[].parts[].synchronous": replicas unless
  "[].parts[].voters": matchExpressions matchLabels
  "[].parts[].voters.matchExpressions[]": key operator values
  "[].schedulerField": field fields none note onlyNew
