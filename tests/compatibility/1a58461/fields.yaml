audit --if-lost zone=b --snapshot simulations/demo --output json-v1:
  ".": domains findings groups ifLost levels pairs pairsLeftOut primaries risk schema summary
  ".findings[]": domains group kind remedy severity takesQuorum text
  ".groups[]": cluster levels lostByDeclared lostByPairs namespace part placed policy preset primary racks rule ruleIsGuess ruleReason size sizeSource tolerance
  ".groups[].levels[]": allowed domains feasible key lostBy maxMembers members mode
  ".groups[].levels[].members[]": domain members
  ".groups[].lostByPairs": count pairs
  ".groups[].primary": live node pod
  ".ifLost": groups hosts lost
  ".ifLost.groups[]": group lost placed tolerance
  ".levels[]": domains key nodes
  ".primaries": hosts ideal max total
  ".primaries.hosts[]": node primaries
  ".risk": copysets expectedLostOneHost expectedLostThreeHosts expectedLostTwoHosts groups hosts pAnyLostOneHost pAnyLostThreeHosts pAnyLostTwoHosts scatterWidthMax scatterWidthMean
  ".risk.pAnyLostThreeHosts": high low samples value
  ".summary": findings groups guessed lostByOneDomain nodes pods
