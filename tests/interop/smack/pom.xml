<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<!-- The libraries of SmackClient.java, which smack_client.py compiles and runs. -->
<project>
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>presenced</groupId>
    <artifactId>test-tools</artifactId>
    <version>1</version>
    <relativePath>../../support/tools/pom.xml</relativePath>
  </parent>
  <artifactId>smack-client</artifactId>
  <packaging>pom</packaging>
  <properties>
    <!-- The latest of 4.5, whose API the programs use. The stable 4.4.8 is older, and 4.6 is an alpha. -->
    <smack.version>4.5.0-rc1</smack.version>
  </properties>
  <dependencies>
    <dependency>
      <groupId>org.igniterealtime.smack</groupId>
      <artifactId>smack-java11</artifactId>
      <version>${smack.version}</version>
    </dependency>
    <dependency>
      <groupId>org.igniterealtime.smack</groupId>
      <artifactId>smack-tcp</artifactId>
      <version>${smack.version}</version>
    </dependency>
    <dependency>
      <groupId>org.igniterealtime.smack</groupId>
      <artifactId>smack-im</artifactId>
      <version>${smack.version}</version>
    </dependency>
    <dependency>
      <groupId>org.igniterealtime.smack</groupId>
      <artifactId>smack-extensions</artifactId>
      <version>${smack.version}</version>
    </dependency>
    <dependency>
      <groupId>org.igniterealtime.smack</groupId>
      <artifactId>smack-experimental</artifactId>
      <version>${smack.version}</version>
    </dependency>
  </dependencies>
</project>
