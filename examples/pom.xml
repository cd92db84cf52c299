<?xml version="1.0" encoding="UTF-8"?>
<!--
  Pins the Java libraries of the examples. Nothing is built with this file: support/java.py copies
  the jars of one profile into a cache. Each profile is the class path of one kind of process.
-->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>modelcheck</groupId>
  <artifactId>examples</artifactId>
  <version>0</version>
  <packaging>pom</packaging>

  <properties>
    <kafka.version>4.4.0</kafka.version>
    <!-- The last release series without KIP-1228, which rejects late transaction markers. -->
    <older.kafka.version>4.1.2</older.kafka.version>
    <!-- The connector is not published for Flink 2.3. -->
    <flink.version>2.2.1</flink.version>
    <connector.version>5.0.0-2.2</connector.version>
    <debezium.version>3.6.1.Final</debezium.version>
    <debezium.jdbc.version>3.3.1.Final</debezium.jdbc.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <version>1.7.36</version>
    </dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>3.11.0</version>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>

  <profiles>
    <!-- The broker, its clients and Kafka Streams. -->
    <profile>
      <id>kafka</id>
      <dependencies>
        <dependency>
          <groupId>org.apache.kafka</groupId>
          <artifactId>kafka_2.13</artifactId>
          <version>${kafka.version}</version>
        </dependency>
        <dependency>
          <groupId>org.apache.kafka</groupId>
          <artifactId>kafka-streams</artifactId>
          <version>${kafka.version}</version>
        </dependency>
      </dependencies>
    </profile>

    <profile>
      <id>kafka-4.1</id>
      <dependencies>
        <dependency>
          <groupId>org.apache.kafka</groupId>
          <artifactId>kafka_2.13</artifactId>
          <version>${older.kafka.version}</version>
        </dependency>
      </dependencies>
    </profile>

    <!-- A worker of Kafka Connect. Debezium 3.6.1 needs a class that Kafka 4.4.0 no longer has. -->
    <profile>
      <id>connect</id>
      <dependencies>
        <dependency>
          <groupId>org.apache.kafka</groupId>
          <artifactId>connect-runtime</artifactId>
          <version>${older.kafka.version}</version>
        </dependency>
      </dependencies>
    </profile>

    <!-- Two plugins of that worker. -->
    <profile>
      <id>debezium-postgres</id>
      <dependencies>
        <dependency>
          <groupId>io.debezium</groupId>
          <artifactId>debezium-connector-postgres</artifactId>
          <version>${debezium.version}</version>
        </dependency>
      </dependencies>
    </profile>

    <profile>
      <id>debezium-jdbc</id>
      <dependencies>
        <dependency>
          <groupId>io.debezium</groupId>
          <artifactId>debezium-connector-jdbc</artifactId>
          <version>${debezium.jdbc.version}</version>
        </dependency>
      </dependencies>
    </profile>

    <!-- A Flink cluster in one process, with KafkaSink. -->
    <profile>
      <id>flink-kafka</id>
      <dependencies>
        <dependency>
          <groupId>org.apache.flink</groupId>
          <artifactId>flink-connector-kafka</artifactId>
          <version>${connector.version}</version>
        </dependency>
        <dependency>
          <groupId>org.apache.flink</groupId>
          <artifactId>flink-connector-base</artifactId>
          <version>${flink.version}</version>
        </dependency>
        <dependency>
          <groupId>org.apache.flink</groupId>
          <artifactId>flink-clients</artifactId>
          <version>${flink.version}</version>
        </dependency>
        <dependency>
          <groupId>org.apache.flink</groupId>
          <artifactId>flink-streaming-java</artifactId>
          <version>${flink.version}</version>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
