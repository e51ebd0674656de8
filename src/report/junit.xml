<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="quorate" tests="{{ tests|length }}" failures="{{ failures }}" errors="0" skipped="{{ skipped }}">
{%- for test in tests %}
    <testcase classname="{{ test.namespace|printable }}" name="{{ test.name|printable }}">
{%- if test.skipped %}
      <skipped message="{{ test.skipped|printable }}"/>
{%- endif %}
{%- for finding in test.failures %}
      <failure type="{{ finding.kind }}" message="{{ finding.text|printable }}">{{ finding.remedy.text|printable }}</failure>
{%- endfor %}
{%- if test.notes %}
      <system-out>
{%- for finding in test.notes %}
{{ finding.severity }}: {{ finding.text|printable }}
{%- endfor %}
      </system-out>
{%- endif %}
    </testcase>
{%- endfor %}
  </testsuite>
</testsuites>
