# Misspelled quantities, and very large or small ones.
- name: an empty amount
  requests: { cpu: "" }
  expect: { refused: { field: "spec.containers[0].resources.requests.cpu", value: '""' } }
- name: an amount of spaces
  requests: { cpu: "  " }
  expect: { refused: { field: requests.cpu, value: '""' } }
- name: a negative amount
  requests: { cpu: "-1" }
  expect: { refused: { field: requests.cpu, value: '"-1"' } }
- name: a negative amount of almost nothing
  requests: { memory: "-0.0000000001" }
  expect: { refused: { field: requests.memory, value: '"-0.0000000001"' } }
- name: a negative number
  requests: { cpu: -3 }
  expect: { refused: { field: requests.cpu, value: "-3" } }
- name: a negative zero
  requests: { cpu: "-0" }
  expect: schedules
- name: an amount with a plus
  requests: { cpu: "+1" }
  expect: schedules
- name: a plus apart
  requests: { cpu: "+ 1" }
  expect: { refused: { field: requests.cpu, value: '"+ 1"' } }
- name: two signs
  requests: { cpu: "--1" }
  expect: { refused: { field: requests.cpu, value: '"--1"' } }
- name: a suffix apart
  requests: { memory: 1 Gi }
  expect: { refused: { field: requests.memory, value: '"1 Gi"' } }
- name: digits after a suffix
  requests: { memory: 1Ki1 }
  expect: { refused: { field: requests.memory, value: '"1Ki1"' } }
- name: a suffix in capitals
  requests: { memory: 1KI }
  expect: { refused: { field: requests.memory, value: '"1KI"' } }
- name: a suffix in small letters
  requests: { memory: 1gi }
  expect: { refused: { field: requests.memory, value: '"1gi"' } }
- name: a kilo in capitals
  requests: { memory: 1K }
  expect: { refused: { field: requests.memory, value: '"1K"' } }
- name: a unit of bytes
  requests: { memory: 1GB }
  expect: { refused: { field: requests.memory, value: '"1GB"' } }
- name: two suffixes
  requests: { cpu: 1mm }
  expect: { refused: { field: requests.cpu, value: '"1mm"' } }
- name: a huge exponent
  requests: { cpu: "1e400" }
  expect: { unschedulable: Insufficient cpu }
- name: a tiny exponent
  requests: { cpu: "1e-400" }
  expect: schedules
- name: an exponent without digits
  requests: { cpu: 1e }
  expect: { refused: { field: requests.cpu, value: '"1e"' } }
- name: an exponent with a fraction
  requests: { cpu: 1e1.5 }
  expect: { refused: { field: requests.cpu, value: '"1e1.5"' } }
- name: an exponent of more than 64 bits
  requests: { cpu: "1e9999999999999999999" }
  expect: { refused: { field: requests.cpu, value: '"1e9999999999999999999"' } }
- name: an exponent with more than 32 bits
  requests: { cpu: "1e4294967296" }
  expect: schedules
- name: an exa of cpus
  requests: { cpu: 1E }
  expect: { unschedulable: Insufficient cpu }
- name: less than a billionth
  requests: { cpu: "0.0000000001" }
  expect: schedules
- name: the largest number of 64 bits
  requests: { memory: "9223372036854775807" }
  expect: { unschedulable: Insufficient memory }
- name: one more than the largest number of 64 bits
  requests: { memory: "9223372036854775808" }
  expect: { unschedulable: Insufficient memory }
- name: a number of 128 bits
  requests: { memory: "170141183460469231731687303715884105728" }
  expect: { unschedulable: Insufficient memory }
- name: a cpu whose thousandths need more than 64 bits
  requests: { cpu: "9223372036854775807" }
  expect: { unschedulable: Insufficient cpu }
- name: no number
  requests: { cpu: NaN }
  expect: { refused: { field: requests.cpu, value: '"NaN"' } }
- name: an infinite amount
  requests: { cpu: Inf }
  expect: { refused: { field: requests.cpu, value: '"Inf"' } }
- name: a hexadecimal amount
  requests: { cpu: "0x10" }
  expect: { refused: { field: requests.cpu, value: '"0x10"' } }
- name: full-width digits
  requests: { cpu: "１" }
  expect: { refused: { field: requests.cpu, value: '"１"' } }
- name: Arabic digits
  requests: { cpu: "١" }
  expect: { refused: { field: requests.cpu, value: '"١"' } }
- name: digits in groups
  requests: { cpu: "1_000" }
  expect: { refused: { field: requests.cpu, value: '"1_000"' } }
- name: a decimal comma
  requests: { cpu: "1,5" }
  expect: { refused: { field: requests.cpu, value: '"1,5"' } }
- name: two decimal points
  requests: { cpu: "1.5.1" }
  expect: { refused: { field: requests.cpu, value: '"1.5.1"' } }
- name: a decimal point alone
  requests: { cpu: "." }
  expect: schedules
- name: a suffix alone
  requests: { cpu: m }
  expect: schedules
- name: a NUL after the digits
  requests: { cpu: "1\0" }
  expect: { refused: { field: requests.cpu, value: '"1\0"' } }
- name: a colour of the terminal
  requests: { cpu: "1\e[31m" }
  expect: { refused: { field: requests.cpu, value: '"1\u{1b}[31m"' } }
- name: a line feed after the digits
  requests: { cpu: "1\n" }
  expect: schedules
- name: a number with a fraction
  requests: { cpu: 0.1 }
  expect: schedules
- name: a number beyond 64 bits
  requests: { memory: 1e30 }
  expect: { unschedulable: Insufficient memory }
- name: a truth value
  requests: { cpu: true }
  expect: { refused: { field: requests.cpu, value: found a boolean } }
- name: a list of amounts
  requests: { cpu: ["1"] }
  expect: { refused: { field: requests.cpu, value: found a list } }
- name: a map of amounts
  requests: { cpu: { value: "1" } }
  expect: { refused: { field: requests.cpu, value: map } }
- name: an amount that is null
  requests: { cpu: null }
  expect: schedules
- name: a hundred thousand digits
  generate: digits
  expect: { unschedulable: Insufficient cpu }
- name: zeros before and after the point
  requests: { cpu: "000000000000000000000000000000001.000000000000000000000000000000" }
  expect: schedules
